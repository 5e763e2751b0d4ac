# A value that bastide sets differently changes this, and with it the plan.
apiVersion: v1
kind: ConfigMap
metadata: {name: cilium-config}
data: {values: {{ toJson .Values | quote }}}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: cilium}
spec:
  selector: {matchLabels: {k8s-app: cilium}}
  template:
    metadata:
      labels: {k8s-app: cilium}
      annotations: {values: {{ toJson .Values | sha256sum | quote }}}
    spec:
      hostNetwork: true
      tolerations: [{operator: Exists}]
      containers:
        - name: cilium-agent
          image: quay.io/cilium/cilium:v{{ .Chart.Version }}
          volumeMounts: [{name: cni, mountPath: /host/etc/cni/net.d}]
      volumes: [{name: cni, hostPath: {path: /etc/cni/net.d, type: DirectoryOrCreate}}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: cilium-operator}
spec:
  replicas: 0 # it would only create kinds, which these estates do not use
  selector: {matchLabels: {name: cilium-operator}}
  template:
    metadata: {labels: {name: cilium-operator}}
    spec:
      containers: [{name: cilium-operator, image: "quay.io/cilium/operator-generic:v{{ .Chart.Version }}"}]
