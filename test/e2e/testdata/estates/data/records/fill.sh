. ./login.sh
kubectl create configmap records
sql 'create table records (n int)'
sh -e write.sh 1
kubectl apply -f store.yaml
kubectl rollout status statefulset/store
