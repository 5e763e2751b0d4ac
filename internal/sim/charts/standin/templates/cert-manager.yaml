{{- if or (.Values.crds).enabled .Values.installCRDs }}
{{ .Files.Get "kinds.yaml" }}
{{- end }}
{{- range $component, $name := dict "controller" "cert-manager" "webhook" "webhook" "cainjector" "cainjector" }}
{{- $selector := dict "app.kubernetes.io/name" $name "app.kubernetes.io/instance" $.Release.Name "app.kubernetes.io/component" $component }}
{{- include "idle" (list $ "Deployment" (print "cert-manager-" $component | trimSuffix "-controller") $selector) }}
{{- end }}
