{{- $name := required "set name to the tenant's name" .Values.name | print (default "" .Values.prefix) | quote -}}
apiVersion: v1
kind: Namespace
metadata:
  name: {{ $name }}
  labels:
    bastide/tenant: {{ $name }}
    pod-security.kubernetes.io/enforce: baseline
---
# The cluster fills in the next two objects from the estate's file. They go only with the namespace.
apiVersion: v1
kind: ResourceQuota
metadata:
  name: bastide-tenant
  namespace: {{ $name }}
  labels: {app.kubernetes.io/component: quota}
  annotations: {helm.sh/resource-policy: keep}
---
apiVersion: v1
kind: LimitRange
metadata:
  name: bastide-tenant
  namespace: {{ $name }}
  labels: {app.kubernetes.io/component: quota}
  annotations: {helm.sh/resource-policy: keep}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: own-namespace
  namespace: {{ $name }}
spec:
  podSelector: {}
  ingress: [{from: [{podSelector: {}}]}]
  egress: [{to: [{podSelector: {}}]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: bastide-members
  namespace: {{ $name }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "bastide:tenant"}
{{- if or .Values.groups .Values.serviceAccounts }}
subjects:
  {{- range .Values.groups }}
  - {apiGroup: rbac.authorization.k8s.io, kind: Group, name: {{ quote . }}}
  {{- end }}
  {{- range .Values.serviceAccounts }}
  - {kind: ServiceAccount, namespace: {{ dir . | quote }}, name: {{ base . | quote }}}
  {{- end }}
{{- end }}
