# A small web server for the host in estate.yaml. The add-on edge creates its namespace.
apiVersion: apps/v1
kind: Deployment
metadata: {name: site, namespace: web}
spec:
  replicas: 2
  selector: {matchLabels: {app: site}}
  template:
    metadata: {labels: {app: site}}
    spec:
      securityContext: {runAsNonRoot: true, runAsUser: 65534, seccompProfile: {type: RuntimeDefault}}
      terminationGracePeriodSeconds: 5 # httpd does not end on a signal
      containers:
        - name: httpd
          image: docker.io/library/busybox:1.37.0
          command: [httpd, -f, -p, "8080", -h, /site]
          readinessProbe: {httpGet: {path: /, port: 8080}}
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
          volumeMounts: [{name: pages, mountPath: /site}]
      volumes: [{name: pages, configMap: {name: site}}]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: site, namespace: web}
data: {index.html: "hello\n"}
---
apiVersion: v1
kind: Service
metadata: {name: site, namespace: web}
spec:
  selector: {app: site}
  ports: [{name: http, port: 80, targetPort: 8080}]
