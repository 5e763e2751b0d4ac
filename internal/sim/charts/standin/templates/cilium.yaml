{{- /* The region plays the agent and the operator by the names of their images and programs. */}}
{{- $tag := print "v" (trimPrefix "v" .Chart.Version) }}
{{- $runs := not (.Values.preflight).enabled }}

{{- define "network" }}
      hostNetwork: true
      tolerations: [{operator: Exists}]
{{- end }}

{{- define "env" }}
          env:
            - {name: K8S_NODE_NAME, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}
            {{- if and .Values.k8sServiceHost .Values.k8sServicePort }}
            - {name: KUBERNETES_SERVICE_HOST, value: {{ quote .Values.k8sServiceHost }}}
            - {name: KUBERNETES_SERVICE_PORT, value: {{ quote .Values.k8sServicePort }}}
            {{- end }}
{{- end }}

{{- range $name, $rules := dict
  "cilium" `[{apiGroups: ["", discovery.k8s.io, networking.k8s.io], resources: [nodes, services, endpointslices, servicecidrs], verbs: [get, list, watch]}]`
  "cilium-operator" `[{apiGroups: [apiextensions.k8s.io], resources: [customresourcedefinitions], verbs: [create]}]` }}
---
{apiVersion: v1, kind: ServiceAccount, metadata: {name: {{ $name }}}}
---
{apiVersion: rbac.authorization.k8s.io/v1, kind: ClusterRole, metadata: {name: {{ $name }}}, rules: {{ $rules }}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: {{ $name }}}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: {{ $name }}}
subjects: [{kind: ServiceAccount, name: {{ $name }}, namespace: {{ $.Release.Namespace }}}]
{{- end }}
---
apiVersion: v1
kind: ConfigMap
metadata: {name: cilium-config}
data:
  debug: {{ (.Values.debug).enabled | default false | quote }}
  kube-proxy-replacement: {{ .Values.kubeProxyReplacement | default false | quote }}
  ipam: {{ (.Values.ipam).mode | default "cluster-pool" }}
  routing-mode: {{ .Values.routingMode | default "tunnel" }}
  tunnel-protocol: {{ .Values.tunnelProtocol | default "vxlan" }}
  {{- if (.Values.encryption).enabled }}
  enable-{{ .Values.encryption.type | default "ipsec" }}: "true"
  {{- end }}
  {{- with (.Values.nodePort).addresses }}
  nodeport-addresses: {{ join "," . | quote }}
  {{- end }}
  {{- with (.Values.cni).chainingMode }}
  cni-chaining-mode: {{ . }}
  {{- end }}

{{- if and $runs (ne (toString .Values.agent) "false") }}
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: cilium}
spec:
  selector: {matchLabels: {k8s-app: cilium}}
  updateStrategy: {type: RollingUpdate, rollingUpdate: {maxUnavailable: 2}}
  template:
    metadata:
      labels: {k8s-app: cilium}
      annotations: { {{- include "restart" . -}} }
    spec:
      {{- include "network" . }}
      serviceAccountName: cilium
      priorityClassName: system-node-critical
      {{- with .Values.nodeSelector }}
      nodeSelector: {{ toJson . }}
      {{- end }}
      containers:
        - name: cilium-agent
          image: quay.io/cilium/cilium:{{ $tag }}
          command: [cilium-agent]
          {{- include "env" . }}
          securityContext: {privileged: true}
          readinessProbe: {httpGet: {host: 127.0.0.1, port: 9879}, periodSeconds: 2}
          volumeMounts: [{name: cni, mountPath: /host/etc/cni/net.d}]
      volumes: [{name: cni, hostPath: {path: /etc/cni/net.d, type: DirectoryOrCreate}}]
{{- end }}

{{- if and $runs (ne (toString (.Values.operator).enabled) "false") }}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: cilium-operator}
spec:
  replicas: {{ (.Values.operator).replicas | default 1 }}
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 0, maxUnavailable: 1}}
  selector: {matchLabels: {io.cilium/app: operator, name: cilium-operator}}
  template:
    metadata:
      labels: {io.cilium/app: operator, name: cilium-operator}
      annotations: { {{- include "restart" . -}} }
    spec:
      hostNetwork: true
      # As in the real chart, it leaves a node that is unreachable or out of service.
      tolerations: [{operator: Exists, effect: NoSchedule}, {key: node.kubernetes.io/not-ready, operator: Exists}]
      serviceAccountName: cilium-operator
      priorityClassName: system-cluster-critical
      containers:
        - name: cilium-operator
          image: quay.io/cilium/operator-generic:{{ $tag }}
          command: [cilium-operator-generic]
          {{- include "env" . }}
          ports: [{containerPort: 9234, hostPort: 9234}] # so each needs a node of its own
{{- end }}

{{- if ((.Values.hubble).relay).enabled }}
{{- include "idle" (list . "Deployment" "hubble-relay" (dict "k8s-app" "hubble-relay")) }}
{{- end }}

{{- if and (.Values.gatewayAPI).enabled (ne (toString ((.Values.gatewayAPI).gatewayClass).create) "false") (.Capabilities.APIVersions.Has "gateway.networking.k8s.io/v1/GatewayClass") }}
---
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: cilium}
spec: {controllerName: io.cilium/gateway-controller}
{{- end }}
