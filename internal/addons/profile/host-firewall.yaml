{{- define "addresses of" -}}
(has({{.}}.spec.externalIPs) ? {{.}}.spec.externalIPs : []) +
        (has({{.}}.status) && has({{.}}.status.loadBalancer) && has({{.}}.status.loadBalancer.ingress) ?
        {{.}}.status.loadBalancer.ingress.filter(i, has(i.ip)).map(i, i.ip) : [])
{{- end -}}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: bastide-public-services}
spec:
  matchConstraints:
    resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [services, services/status]}]
  variables:
    - name: now
      expression: >-
        {{template "addresses of" "object"}}
    - name: before
      expression: >-
        {{template "addresses of" "oldObject"}}
  validations:
    # A Service keeps what it has, or it could not be corrected or deleted.
    - expression: >-
        !has(object.spec.ports) || variables.now.all(a, !(a in {{.Public.Addresses}}) || object.spec.ports.all(p,
        (a + ":" + string(p.port) + "/" + p.protocol) in {{.Public.Open}} ||
        oldObject != null && a in variables.before && has(oldObject.spec.ports) &&
        oldObject.spec.ports.exists(q, q.port == p.port && q.protocol == p.protocol)))
      message: >-
        the Service has the public address of a server of Elastic Metal, where no firewall would filter its ports;
        remove that address, or use only ports 80 and 443 of the edge
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: bastide-public-services}
spec: {policyName: bastide-public-services, validationActions: [Deny]}
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: bastide-public-pods}
spec:
  matchConstraints:
    resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]
  validations:
    - expression: >-
        has(object.spec.hostNetwork) && object.spec.hostNetwork ||
        (object.spec.containers + (has(object.spec.initContainers) ? object.spec.initContainers : [])).all(c,
        !has(c.ports) || c.ports.all(p, !has(p.hostPort) || !has(p.hostIP) || !(p.hostIP in {{.Public.Addresses}}) ||
        (p.hostIP + ":" + string(p.hostPort) + "/" + p.protocol) in {{.Public.Open}}))
      message: hostIP is the public address of a server of Elastic Metal, where no firewall would filter the port; remove hostIP
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: bastide-public-pods}
spec: {policyName: bastide-public-pods, validationActions: [Deny]}
