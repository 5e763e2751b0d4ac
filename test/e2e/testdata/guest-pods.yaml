# An application with at most one pod on each worker. Its file "large" fills many packets with a known text.
apiVersion: apps/v1
kind: Deployment
metadata: {name: web}
spec:
  progressDeadlineSeconds: 3600
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec:
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - {labelSelector: {matchLabels: {app: web}}, topologyKey: kubernetes.io/hostname}
      terminationGracePeriodSeconds: 1
      containers:
        - name: web
          image: docker.io/library/busybox:1.37.0
          env: [{name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}]
          readinessProbe: {tcpSocket: {port: 8080}, timeoutSeconds: 10}
          workingDir: /tmp
          command: [sh, -ec, 'yes "secret of $NODE" | head -n 10000 >large; exec httpd -f -p 0.0.0.0:8080']
---
apiVersion: v1
kind: Service
metadata: {name: web}
spec: {selector: {app: web}, ports: [{port: 80, targetPort: 8080}]}
---
# It sees as much of a worker as a pod can, and listens on a port that the firewall does not open.
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: inspector, namespace: kube-system}
spec:
  selector: {matchLabels: {app: inspector}}
  template:
    metadata: {labels: {app: inspector}}
    spec:
      hostPID: true
      hostNetwork: true
      terminationGracePeriodSeconds: 1
      volumes: [{name: data, hostPath: {path: /var/lib/inspector}}]
      containers:
        - name: inspector
          image: docker.io/library/busybox:1.37.0
          volumeMounts: [{name: data, mountPath: /data}]
          readinessProbe: {tcpSocket: {port: 8080}, timeoutSeconds: 10}
          workingDir: /tmp
          command: [sh, -ec, 'echo page of the node >index.html; exec httpd -f -p 0.0.0.0:8080']
