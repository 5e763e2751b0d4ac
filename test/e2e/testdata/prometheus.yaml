# A Prometheus that finds the control plane by the labels and ports that kube-prometheus-stack uses with the values of
# docs/monitoring.md. The scene "monitoring" checks those in the chart. Debian builds Prometheus without Kubernetes discovery,
# so the test replaces each variable with the address of the pod that has this label "component".
apiVersion: v1
kind: ServiceAccount
metadata: {name: prometheus}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: prometheus}
rules:
  - {apiGroups: [""], resources: [nodes/metrics], verbs: [get]}
  - {nonResourceURLs: [/metrics], verbs: [get]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: prometheus}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: prometheus}
subjects: [{kind: ServiceAccount, name: prometheus, namespace: default}]
---
apiVersion: v1
kind: ConfigMap
metadata: {name: prometheus}
data:
  prometheus.yml: |
    global: {scrape_interval: 10s}
    scrape_configs:
      - job_name: apiserver
        scheme: https
        tls_config: {insecure_skip_verify: true}
        authorization: {credentials_file: /var/run/secrets/kubernetes.io/serviceaccount/token}
        static_configs: [{targets: ["${kube-apiserver}:6443"]}]
      - job_name: kubelet
        scheme: https
        tls_config: {insecure_skip_verify: true}
        authorization: {credentials_file: /var/run/secrets/kubernetes.io/serviceaccount/token}
        static_configs: [{targets: ["${kube-apiserver}:10250"]}]
      - job_name: etcd
        static_configs: [{targets: ["${kube-apiserver}:2381"]}]
      - job_name: scheduler
        scheme: https
        tls_config: {insecure_skip_verify: true}
        authorization: {credentials_file: /var/run/secrets/kubernetes.io/serviceaccount/token}
        static_configs: [{targets: ["${kube-scheduler}:10259"]}]
      - job_name: controller-manager
        scheme: https
        tls_config: {insecure_skip_verify: true}
        authorization: {credentials_file: /var/run/secrets/kubernetes.io/serviceaccount/token}
        static_configs: [{targets: ["${kube-controller-manager}:10257"]}]
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: prometheus}
spec:
  selector: {matchLabels: {app: prometheus}}
  template:
    metadata: {labels: {app: prometheus}}
    spec:
      serviceAccountName: prometheus
      nodeSelector: {kubernetes.io/hostname: life-worker-1}
      containers:
        - name: prometheus
          image: quay.io/prometheus/prometheus:debian
          args: [--config.file=/config/prometheus.yml, --storage.tsdb.path=/data]
          readinessProbe: {httpGet: {path: /-/ready, port: 9090}}
          volumeMounts: [{name: config, mountPath: /config}, {name: data, mountPath: /data}]
      volumes: [{name: config, configMap: {name: prometheus}}, {name: data, emptyDir: {}}]
