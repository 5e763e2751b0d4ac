{{- if ne (toString (.Values.crds).install) "false" }}
{{ .Files.Get "kinds.yaml" }}
{{- end }}
{{- include "part" (list . "StatefulSet" "argocd-application-controller") }}
{{- include "part" (list . "Deployment" "argocd-server") }}
{{- include "part" (list . "Deployment" "argocd-repo-server") }}
{{- include "idle" (list . "Deployment" "argocd-redis" (dict "app.kubernetes.io/name" "argocd-redis")) }}
