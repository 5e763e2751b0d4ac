{{- define "bytes of base64" -}}
{{.}}.replace("=", "A").findAll("....").map(g,
        variables.base64.indexOf(g.charAt(0)) * 262144 + variables.base64.indexOf(g.charAt(1)) * 4096 +
        variables.base64.indexOf(g.charAt(2)) * 64 + variables.base64.indexOf(g.charAt(3)))
{{- end -}}
{{- define "byte in hex"}}"%x".format([256 + {{.}}]).substring(1){{end -}}
{{- define "text in hex"}}{{.}}.split("").map(c, {{template "byte in hex" "variables.ascii.indexOf(c)"}}).join(){{end -}}
# The list is no ConfigMap: once no policy uses those as parameters, an API server stops watching them until it restarts.
# It always watches ServiceAccounts.
apiVersion: v1
kind: ServiceAccount
automountServiceAccountToken: false
metadata:
  name: kubelet-addresses
  namespace: kube-system
  annotations:
{{- range .Kubelets}}
    {{json .Node}}: {{json .Names}}
{{- end}}
---
# The approver looks at no name or address, so this policy does. CEL cannot parse a request. The policy decodes it, and
# compares its signed part with what a kubelet writes: only the key and the order of the names are free.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: bastide-kubelet-certificates}
spec:
  paramKind: {apiVersion: v1, kind: ServiceAccount}
  matchConstraints:
    resourceRules:
      - {apiGroups: [certificates.k8s.io], apiVersions: [v1], operations: [CREATE], resources: [certificatesigningrequests]}
      - {apiGroups: [certificates.k8s.io], apiVersions: [v1], operations: [UPDATE], resources: [certificatesigningrequests/approval]}
  matchConditions:
    - name: serving
      expression: object.spec.signerName == "kubernetes.io/kubelet-serving"
    - name: asked-or-approved
      expression: request.operation == "CREATE" || has(object.status.conditions) && object.status.conditions.exists(c, c.type == "Approved")
  variables:
    - name: user
      expression: 'request.operation == "CREATE" ? request.userInfo.username : object.spec.username'
    - name: node
      expression: 'variables.user.startsWith("system:node:") ? variables.user.substring(12) : ""'
    - name: allowed
      expression: >-
        [variables.node, variables.node + "_more"].map(k, params.metadata.?annotations[?k].orValue("")).join(" ")
        .split(" ").filter(w, w.matches("^[a-z0-9.-]{1,127}$"))
    - name: base64
      expression: '"ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/"'
    - name: ascii
      expression: {{json .Bytes}}
    - name: pem
      expression: >-
        string(object.spec.request).startsWith("-") ? string(object.spec.request) :
        {{template "bytes of base64" "string(object.spec.request)"}}
        .map(n, variables.ascii.charAt(n / 65536) + variables.ascii.charAt(n / 256 % 256) + variables.ascii.charAt(n % 256)).join()
    - name: der
      expression: >-
        variables.pem.matches("^-----BEGIN CERTIFICATE REQUEST-----\\n[A-Za-z0-9+/=\\n]+-----END CERTIFICATE REQUEST-----\\n[?]{0,2}$") ?
        {{template "bytes of base64" `variables.pem.split("-----")[2].replace("\n", "")`}}
        .map(n, "%x".format([16777216 + n]).substring(1)).join() : ""
    - name: head
      expression: variables.der.find("^30(81..|82....)30(81..|82....)")
    # O=system:nodes, CN=the user
    - name: subject
      expression: >-
        "30" + {{template "byte in hex" "variables.user.size() + 34"}} + "31153013060355040a130c73797374656d3a6e6f646573" +
        "31" + {{template "byte in hex" "variables.user.size() + 9"}} + "30" + {{template "byte in hex" "variables.user.size() + 7"}} +
        "060355040313" + {{template "byte in hex" "variables.user.size()"}} + {{template "text in hex" "variables.user"}}
    - name: names
      expression: >-
        variables.allowed.map(w, w.matches("^[0-9]+([.][0-9]+){3}$") ?
        "8704" + w.split(".").map(n, {{template "byte in hex" "int(n)"}}).join() :
        "82" + {{template "byte in hex" "w.size()"}} + {{template "text in hex" "w"}}).join("|")
    # The version, the subject, a key of P-256, and one extension with these names. L is a length.
    - name: signed
      expression: >-
        variables.der.substring(variables.head.size()).find("^020100" + variables.subject +
        "3059301306072a8648ce3d020106082a8648ce3d03010703420004.{128}" +
        "a0L30L06092a864886f70d01090e31L30L30L0603551d1104L30L".replace("L", "([0-7].|81..)") + "(" + variables.names + ")+")
  validations:
    - expression: variables.node != "" && variables.allowed.size() > 0
      message: only the estate's nodes get a serving certificate; the annotations of the ServiceAccount kube-system/kubelet-addresses list them, and bastide up updates them
    # Nothing else is signed.
    - expression: >-
        variables.signed != "" &&
        variables.head.endsWith((variables.signed.size() < 512 ? "3081%x" : "30820%x").format([variables.signed.size() / 2]))
      messageExpression: >-
        "the certificate of " + variables.node + " may name only " + variables.allowed.join(", ") +
        "; to allow more, run: kubectl annotate -n kube-system serviceaccount kubelet-addresses --overwrite " + variables.node + "_more='NAME ADDRESS'"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: bastide-kubelet-certificates}
spec:
  policyName: bastide-kubelet-certificates
  paramRef: {name: kubelet-addresses, namespace: kube-system, parameterNotFoundAction: Deny}
  validationActions: [Deny]
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: kubelet-certificates, namespace: kube-system}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: bastide:kubelet-certificates}
rules:
  - {apiGroups: [certificates.k8s.io], resources: [certificatesigningrequests], verbs: [get, list, watch]}
  - {apiGroups: [certificates.k8s.io], resources: [certificatesigningrequests/approval], verbs: [update]}
  - {apiGroups: [certificates.k8s.io], resources: [signers], resourceNames: [kubernetes.io/kubelet-serving], verbs: [approve]}
  - {apiGroups: [authorization.k8s.io], resources: [subjectaccessreviews], verbs: [create]}
  - {apiGroups: [""], resources: [events], verbs: [create, patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: bastide:kubelet-certificates}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: bastide:kubelet-certificates}
subjects: [{kind: ServiceAccount, name: kubelet-certificates, namespace: kube-system}]
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: kubelet-certificates, namespace: kube-system}
spec:
  replicas: 1
  selector: {matchLabels: {app: kubelet-certificates}}
  template:
    metadata: {labels: {app: kubelet-certificates}}
    spec:
      priorityClassName: system-cluster-critical
      serviceAccountName: kubelet-certificates
      tolerations:
        - {key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule}
        - {key: node.cloudprovider.kubernetes.io/uninitialized, operator: Exists, effect: NoSchedule}
        - {{leavesDeadNode}}
      securityContext: {runAsNonRoot: true, runAsUser: 65534, runAsGroup: 65534, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: approver
          image: ghcr.io/alex1989hu/kubelet-serving-cert-approver:0.12.1
          args: [serve]
          env: [{name: NAMESPACE, valueFrom: {fieldRef: {fieldPath: metadata.namespace}}}]
          ports: [{name: health, containerPort: 8080}]
          startupProbe: {httpGet: {path: /healthz, port: health}, periodSeconds: 10, failureThreshold: 30}
          livenessProbe: {httpGet: {path: /healthz, port: health}, initialDelaySeconds: 6}
          readinessProbe: {httpGet: {path: /readyz, port: health}, initialDelaySeconds: 3}
          resources: {requests: {cpu: 10m, memory: 32Mi}}
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}, readOnlyRootFilesystem: true}
