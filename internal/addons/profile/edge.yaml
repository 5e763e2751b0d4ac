{{- with .Edge -}}
apiVersion: v1
kind: Namespace
metadata:
  name: bastide-edge
  labels:
{{- if and .Public (not .Cilium)}}
    pod-security.kubernetes.io/enforce: privileged # for the host's network
    pod-security.kubernetes.io/warn: privileged
    pod-security.kubernetes.io/audit: privileged
{{- else}}
    pod-security.kubernetes.io/enforce: restricted
{{- end}}
{{- if not .Cilium}}
---
{{template "edge-traefik.yaml" .}}
{{- end}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata:
  name: edge
  namespace: bastide-edge
{{- with .ClosedPaths}}
  annotations: {bastide/closed-paths: {{json .}}}
{{- end}}
spec:
  gatewayClassName: {{.Class}}
{{- if and .Cilium (not .Public)}}
  infrastructure:
    annotations:
{{- range $key, $value := .Balancer}}
      {{$key}}: {{json $value}}
{{- end}}
{{- end}}
  listeners:
    - {name: http, protocol: HTTP, port: 80, allowedRoutes: {namespaces: {from: Same}}}
{{- range .NamedHosts}}{{template "listener" .}}{{end}}
{{- range $name, $hosts := .WildcardGateways}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: Gateway
metadata: {name: {{$name}}, namespace: bastide-edge}
spec:
  gatewayClassName: bastide-edge
  listeners:
{{- range $hosts}}{{template "listener" .}}{{end}}
{{- end}}
---
# The routes of cert-manager's challenges have exact paths, so they win.
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: to-https, namespace: bastide-edge}
spec:
  parentRefs: [{group: gateway.networking.k8s.io, kind: Gateway, name: edge, sectionName: http}]
  rules:
    - matches: [{path: {type: PathPrefix, value: /}}]
      filters: [{type: RequestRedirect, requestRedirect: {scheme: https, statusCode: 301}}]
{{- range .Routes}}
---
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: {{json .Host.PlainName}}, namespace: {{json .Namespace}}}
spec:
  parentRefs: [{group: gateway.networking.k8s.io, kind: Gateway, namespace: bastide-edge, name: {{.Host.Gateway}}, sectionName: {{json .Host.PlainName}}}]
  hostnames: [{{json .Host.Name}}]
  rules:
    - matches: [{path: {type: PathPrefix, value: /}}]
      backendRefs: [{group: "", kind: Service, name: {{json .Name}}, port: {{.Port}}, weight: 1}]
{{- end}}
---
# All Gateways share the proxy's ports. And for some weeks after a challenge, the issuer's account gets a host's
# certificate without a new one.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: bastide-edge}
spec:
  matchConstraints:
    namespaceSelector: {matchExpressions: [{key: bastide/tenant, operator: Exists}]}
    resourceRules:
      - {apiGroups: [gateway.networking.k8s.io], apiVersions: ["*"], operations: [CREATE, UPDATE], resources: [gateways]}
      - {apiGroups: [cert-manager.io], apiVersions: ["*"], operations: [CREATE, UPDATE], resources: [certificates, certificaterequests]}
      - {apiGroups: [acme.cert-manager.io], apiVersions: ["*"], operations: [CREATE, UPDATE], resources: [orders, challenges]}
  matchConditions: [{name: not-being-deleted, expression: "!has(object.metadata.deletionTimestamp) || oldObject == null || object.spec != oldObject.spec"}]
  validations:
    - expression: request.resource.resource != "gateways"
      message: a tenant's Gateway could take any host of the edge; give the namespace a host in edge.hosts, and write an HTTPRoute
    - expression: >-
        request.resource.resource == "gateways" || !object.spec.issuerRef.name.startsWith("bastide-edge")
      message: a tenant could get the certificate of any host from the edge's issuer; give the namespace a host in edge.hosts
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: bastide-edge}
spec: {policyName: bastide-edge, validationActions: [Deny]}
{{- end}}
{{- define "listener"}}
    - name: {{json .PlainName}}
      hostname: {{json .Name}}
      protocol: HTTPS
      port: 443
      tls: {mode: Terminate, certificateRefs: [{group: "", kind: Secret, name: {{json .PlainName}}}]}
      allowedRoutes:
{{- if or .Tenants .RouteNamespace}}
        # It can be a tenant's. Before Traefik 3.7.3, the method of a GRPCRoute could match other hosts.
        kinds: [{group: gateway.networking.k8s.io, kind: HTTPRoute}]
{{- end}}
{{- if .Tenants}}
        namespaces: {from: Selector, selector: {matchExpressions: [{key: bastide/tenant, operator: Exists}]}}
{{- else if .RouteNamespace}}
        namespaces: {from: Selector, selector: {matchLabels: {kubernetes.io/metadata.name: {{json .RouteNamespace}}}}}
{{- else}}
        namespaces: {from: Selector, selector: {matchExpressions: [{key: bastide/tenant, operator: DoesNotExist}]}}
{{- end}}
{{- end}}
