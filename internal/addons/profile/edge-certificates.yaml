{{- with .Edge -}}
{{- if .OrdersCertificates -}}
apiVersion: cert-manager.io/v1
kind: ClusterIssuer
metadata: {name: {{.ACME.Issuer}}}
spec:
  acme:
    server: {{json .ACME.Server}}
{{- with .ACME.Email}}
    email: {{json .}}
{{- end}}
{{- with .Authorities}}
    caBundle: {{json .}}
{{- end}}
    privateKeySecretRef: {name: bastide-edge-account}
    solvers:
      - http01:
          gatewayHTTPRoute:
            serviceType: ClusterIP # the default opens a node port
            parentRefs: [{group: gateway.networking.k8s.io, kind: Gateway, namespace: bastide-edge, name: edge, sectionName: http}]
{{- end}}
{{- $issuer := .ACME.Issuer}}
{{- range .Hosts}}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: {{json .PlainName}}, namespace: bastide-edge{{if .External}}, annotations: {bastide/dns: external}{{end}}}
spec:
  secretName: {{json .PlainName}}
  dnsNames: [{{json .Name}}]
  privateKey: {algorithm: ECDSA, size: 256, rotationPolicy: Always}
{{- with .Issuer}}
  issuerRef: {group: cert-manager.io, kind: Issuer, name: {{json .}}}
{{- else}}
  issuerRef: {group: cert-manager.io, kind: ClusterIssuer, name: {{$issuer}}}
{{- end}}
{{- end}}
{{- end}}
