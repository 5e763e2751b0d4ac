{{/* restart is an annotation for pods that changes with any value and with the version. */}}
{{- define "restart" -}}
bastide/stand-in: {{ list .Chart.Version .Values | toJson | sha256sum | trunc 16 | quote }}
{{- end }}

{{/* idle is a workload that does nothing. Its arguments: the chart, a kind, a name and a selector. */}}
{{- define "idle" }}
{{- $kind := index . 1 }}{{ $name := index . 2 }}{{ $selector := index . 3 | toJson }}
---
apiVersion: apps/v1
kind: {{ $kind }}
metadata: {name: {{ $name }}}
spec:
  replicas: 1
  {{- if eq $kind "StatefulSet" }}
  serviceName: {{ $name }}
  {{- end }}
  selector: {matchLabels: {{ $selector }}}
  template:
    metadata:
      labels: {{ $selector }}
      annotations: { {{- include "restart" (first .) -}} }
    spec:
      securityContext: {runAsNonRoot: true, runAsUser: 65534, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: stand-in
          image: registry.k8s.io/pause:3.10.1
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
{{- end }}

{{/* part is idle with the usual selector. Its arguments: the chart, a kind and a name. */}}
{{- define "part" }}
{{- include "idle" (append . (dict "app.kubernetes.io/name" (last .) "app.kubernetes.io/instance" (first .).Release.Name)) }}
{{- end }}
