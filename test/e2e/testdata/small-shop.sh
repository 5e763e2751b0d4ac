# Steps of the scenes without workers. It runs behind the door, with the name of a step as its argument.
set -e

# deploy asks for as much as the manual promises to be free.
deploy() {
	kubectl create namespace shop
	kubectl apply --namespace shop --filename - <<END
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: store}
spec:
  selector: {matchLabels: {app: store}}
  template:
    metadata: {labels: {app: store}}
    spec:
      containers:
        - name: store
          image: registry.example.org/store:1
          resources: {requests: {cpu: 500m, memory: 1Gi}}
          volumeMounts: [{name: data, mountPath: /data}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}
END
	kubectl create service clusterip store --namespace shop --tcp=80
	kubectl create ingress store --namespace shop --rule 'app.example.org/*=store:80'
	ready
	kubectl describe nodes
}

node() { kubectl get pod --namespace shop store-0 --output 'jsonpath={.spec.nodeName}'; }

server() { scw instance server list "name=$(node)" zone=fr-par-1 -o 'template={{.ID}}'; }

# ready waits until the pod runs, Scaleway has its volume at that server, and the host leads to it.
ready() {
	kubectl rollout status --namespace shop statefulset/store
	name=$(kubectl get pvc --namespace shop data-store-0 --output 'jsonpath={.spec.volumeName}')
	handle=$(kubectl get pv "$name" --output 'jsonpath={.spec.csi.volumeHandle}')
	until scw block volume get "${handle#*/}" zone=fr-par-1 -o json | grep "\"$(server)\""; do sleep 1; done
	until bastide status "$ENV" >status.log && ! grep 'leads nowhere' status.log; do sleep 2; done
}

# lose deletes the pod's server. With an argument, it also deletes its system disk.
lose() {
	scw instance server delete "$(server)" force-shutdown=true "with-volumes=${1:-none}" zone=fr-par-1
}

"$@"
