. ./login.sh
[ "$(kubectl get configmap records -o 'jsonpath={.data.last}')" = "$1" ]
[ "$(sql 'select max(n) from records')" = "${2:-$1}" ]
[ "$(sql "select count(*) from pg_tables where tablename like 'migration%'")" = "${2:-$1}" ]
kubectl rollout status statefulset/store
for handle in $(kubectl get pv -o 'jsonpath={.items[?(@.status.phase=="Bound")].spec.csi.volumeHandle}'); do
	until [ "$(scw block volume get "${handle#*/}" zone="${handle%/*}" -o 'template={{.Status}}')" = in_use ]; do sleep 1; done
done
