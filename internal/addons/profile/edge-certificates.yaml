{{- with .Edge -}}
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
{{- $issuer := .ACME.Issuer}}
{{- range .Hosts}}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: {{json .Name}}, namespace: bastide-edge{{if .External}}, annotations: {bastide/dns: external}{{end}}}
spec:
  secretName: {{json .Name}}
  dnsNames: [{{json .Name}}]
  privateKey: {algorithm: ECDSA, rotationPolicy: Always}
  issuerRef: {group: cert-manager.io, kind: ClusterIssuer, name: {{$issuer}}}
{{- end}}
{{- end}}
