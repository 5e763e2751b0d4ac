apiVersion: v1
kind: Namespace
metadata: {name: web}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: files, namespace: web}
spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 5Gi}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: site, namespace: web}
spec:
  strategy: {type: Recreate}
  selector: {matchLabels: {app: site}}
  template:
    metadata: {labels: {app: site}}
    spec:
      terminationGracePeriodSeconds: 1
      containers: [{name: site, image: "example.org/site:1", volumeMounts: [{name: files, mountPath: /data}]}]
      volumes: [{name: files, persistentVolumeClaim: {claimName: files}}]
