{{- include "part" (list . "Deployment" "metrics-server") }}
