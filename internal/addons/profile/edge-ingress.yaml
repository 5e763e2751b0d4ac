apiVersion: networking.k8s.io/v1
kind: IngressClass
metadata:
  name: bastide-edge
  annotations: {ingressclass.kubernetes.io/is-default-class: "true"}
spec: {controller: traefik.io/ingress-controller}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: bastide-edge-ingresses}
spec:
  matchConstraints:
    resourceRules: # a write to the status can change annotations too
      - {apiGroups: [networking.k8s.io], apiVersions: ["*"], operations: [CREATE, UPDATE], resources: [ingresses, ingresses/status]}
  matchConditions: [{name: visible, expression: {{json .Visible}}}]
  variables:
    - {name: ns, expression: request.namespace}
    - {name: tenant, expression: "'bastide/tenant' in namespaceObject.metadata.labels"}
  validations:
{{- range .Rules}}
    - {expression: {{json .Expression}}, message: {{json .Message}}}
{{- end}}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: bastide-edge-ingresses}
spec: {policyName: bastide-edge-ingresses, validationActions: [Deny]}
