# The pod reads its volume again in each round, so only another image or period restarts it.
apiVersion: v1
kind: Secret
metadata: {name: scaleway-maintain, namespace: kube-system}
data:
{{- range $name, $value := .Secret}}
  {{json $name}}: {{json $value}}
{{- end}}
{{- if .PullSecret}}
---
apiVersion: v1
kind: Secret
metadata: {name: bastide-maintain-pull, namespace: kube-system}
type: kubernetes.io/dockerconfigjson
stringData: {.dockerconfigjson: {{json .PullSecret}}}
{{- end}}
---
# What a reader's plan and the next up have to know. It outlasts a restore, which drops the Deployment.
apiVersion: v1
kind: ConfigMap
metadata: {name: bastide-maintain, namespace: kube-system}
data:
  files: {{json .Files.Digest}}
  canDelete: {{json .CanDelete}}
  apiKeys: {{json .Lives}}
{{- if .PullSecret}}
  digest: {{json .Image.Digest}}
  build: {{json .Image.Build}}
  arch: {{json .Image.Arch}}
{{- end}}
---
apiVersion: coordination.k8s.io/v1
kind: Lease
metadata: {name: bastide-maintain, namespace: kube-system}
---
# Talos makes a Secret of this name. The role takes snapshots and defragments, and reads no machine configuration.
apiVersion: talos.dev/v1alpha1
kind: ServiceAccount
metadata: {name: bastide-maintain, namespace: kube-system}
spec: {roles: ["os:operator"]}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: bastide-maintain, namespace: kube-system}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: "bastide:maintain"}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "bastide:maintain"}
subjects: [{kind: ServiceAccount, name: bastide-maintain, namespace: kube-system}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: bastide-maintain, namespace: kube-system}
rules:
  - {apiGroups: [""], resources: [configmaps], resourceNames: [bastide-repairs], verbs: [create, patch]}
  - {apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [bastide-maintain], verbs: [patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: bastide-maintain, namespace: kube-system}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: bastide-maintain}
subjects: [{kind: ServiceAccount, name: bastide-maintain, namespace: kube-system}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: bastide-maintain, namespace: kube-system}
spec:
  replicas: 1
  revisionHistoryLimit: 1
  selector: {matchLabels: {app: bastide-maintain}}
  template:
    metadata:
      labels: {app: bastide-maintain}
    spec:
      serviceAccountName: bastide-maintain
      automountServiceAccountToken: false
      enableServiceLinks: false
      # A plain snapshot touches only a disk that has etcd's own data. The firewalls let only the host network of these
      # nodes in to Talos's API.
      nodeSelector:
        node-role.kubernetes.io/control-plane: ""
{{- if .PullSecret}}
        kubernetes.io/arch: {{json .Image.Arch}}
      imagePullSecrets: [{name: bastide-maintain-pull}]
{{- end}}
      tolerations:
        - {key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule}
        - {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 60}
        - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute} # it can still report that
      hostNetwork: true
      dnsPolicy: {{.DNSPolicy}}
      securityContext:
        {runAsNonRoot: true, runAsUser: 1000, runAsGroup: 1000, fsGroup: 1000, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: maintain
          image: {{json .Reference}}
          args: [maintain, /etc/bastide, --in-cluster, --every, {{json .Every}}]
          terminationMessagePolicy: FallbackToLogsOnError
          # The kernel kills it at this limit, long before etcd beside it runs out of memory.
          resources: {requests: {cpu: 20m, memory: 128Mi}, limits: {cpu: "1", memory: 256Mi}}
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}, readOnlyRootFilesystem: true}
          env:
            - {name: HOME, value: /tmp}
            - {name: USER, value: bastide}
            - {name: TMPDIR, value: /tmp}
            - {name: BASTIDE_SCRATCH, value: /tmp}
            - {name: GOMEMLIMIT, value: 90MiB}
          volumeMounts:
            - {name: tmp, mountPath: /tmp}
            - {name: settings, mountPath: /etc/bastide, readOnly: true}
      volumes:
        - {name: tmp, emptyDir: {}}
        - name: settings
          projected:
            defaultMode: 288 # 0440
            sources:
              - secret: {name: scaleway-maintain}
              - secret: {name: bastide-maintain, items: [{key: config, path: talosconfig}]}
              - configMap: {name: bastide-maintain, items: [{key: apiKeys, path: apiKeys}]}
              - configMap: {name: kube-root-ca.crt, items: [{key: ca.crt, path: ca.crt}]}
              - serviceAccountToken: {path: token, expirationSeconds: 86400}
