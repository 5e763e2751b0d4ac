{{- if .GVisor.There -}}
apiVersion: node.k8s.io/v1
kind: RuntimeClass
metadata: {name: gvisor}
handler: runsc
{{- with .GVisor.Label}}
scheduling: {nodeSelector: { {{- .}}: "true"}}
{{- end}}
{{- end}}
{{- if .Kata.There}}
---
apiVersion: node.k8s.io/v1
kind: RuntimeClass
metadata: {name: kata}
handler: kata
overhead: {podFixed: {cpu: 250m, memory: 130Mi}} # as the extension's documentation says
scheduling:
  nodeSelector:
    bastide/kvm: "yes" # not every node with the extension has /dev/kvm
{{- with .Kata.Label}}
    {{.}}: "true"
{{- end}}
{{- end}}
