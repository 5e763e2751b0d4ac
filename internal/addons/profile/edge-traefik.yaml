apiVersion: v1
kind: ServiceAccount
metadata: {name: edge, namespace: bastide-edge}
---
# Traefik serves nothing until it has listed each of these kinds in all namespaces, Secrets too.
# Only 3.8 needs TCPRoutes, ListenerSets and ClusterTrustBundles.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: bastide:edge}
rules:
  - {apiGroups: [""], resources: [namespaces, services, configmaps, secrets], verbs: [list, watch]}
  - {apiGroups: [discovery.k8s.io], resources: [endpointslices], verbs: [list, watch]}
  - {apiGroups: [certificates.k8s.io], resources: [clustertrustbundles], verbs: [list, watch]}
  - apiGroups: [gateway.networking.k8s.io]
    resources: [gatewayclasses, gateways, httproutes, grpcroutes, tcproutes, tlsroutes, listenersets, referencegrants, backendtlspolicies]
    verbs: [list, watch]
  - apiGroups: [gateway.networking.k8s.io]
    resources: [gatewayclasses/status, gateways/status, httproutes/status, grpcroutes/status, tcproutes/status, tlsroutes/status,
      listenersets/status, backendtlspolicies/status]
    verbs: [update]
{{- if .Ingress}}
  - {apiGroups: [""], resources: [nodes], verbs: [list, watch]}
  - {apiGroups: [networking.k8s.io], resources: [ingresses, ingressclasses], verbs: [list, watch]}
  - {apiGroups: [networking.k8s.io], resources: [ingresses/status], verbs: [update]}
---
{{template "edge-ingress.yaml" .}}
{{- end}}
{{- with .Routers}}
---
# Other routers have another name, so a proxy keeps its own until it is replaced.
apiVersion: v1
kind: ConfigMap
metadata: {name: address-lists-{{$.RoutersDigest}}, namespace: bastide-edge}
data: {address-lists.yaml: {{json .}}}
{{- end}}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: bastide:edge}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: bastide:edge}
subjects: [{kind: ServiceAccount, name: edge, namespace: bastide-edge}]
---
apiVersion: gateway.networking.k8s.io/v1
kind: GatewayClass
metadata: {name: bastide-edge, labels: {app.kubernetes.io/part-of: bastide-edge}}
spec: {controllerName: traefik.io/gateway-controller}
---
# Traefik answers here only when it has read the Gateway, and until it begins to stop.
apiVersion: gateway.networking.k8s.io/v1
kind: HTTPRoute
metadata: {name: ping, namespace: bastide-edge}
spec:
  parentRefs: [{group: gateway.networking.k8s.io, kind: Gateway, name: edge, sectionName: http}]
  rules:
    - matches: [{path: {type: Exact, value: /.well-known/bastide/ping}}]
      backendRefs: [{group: traefik.io, kind: TraefikService, name: ping@internal, weight: 1}]
---
apiVersion: apps/v1
kind: {{if .Public}}DaemonSet{{else}}Deployment{{end}}
metadata: {name: edge, namespace: bastide-edge}
spec:
{{- if .Public}}
  updateStrategy: {type: OnDelete} # up replaces each pod while its node is out of DNS
{{- else}}
  replicas: 2
  minReadySeconds: 10 # the load balancer has to notice a new node
  strategy: {type: RollingUpdate, rollingUpdate: {maxSurge: 1, maxUnavailable: {{if .Budget}}1{{else}}0{{end}}}} # see minDomains
{{- end}}
  selector: {matchLabels: {app.kubernetes.io/name: traefik}}
  template:
    metadata:
      labels: {app.kubernetes.io/name: traefik}
{{- if .OnAllNodes}}
      annotations: {bastide/control-plane: allowed} # its removal replaces the pods, also those of a restored snapshot
{{- end}}
    spec:
      serviceAccountName: edge
{{- if .Routers}}
      volumes: [{name: address-lists, configMap: {name: "address-lists-{{.RoutersDigest}}"}}]
{{- end}}
      priorityClassName: system-cluster-critical
      terminationGracePeriodSeconds: 40
{{- if .Chosen}}
      nodeSelector: {bastide/edge: "true"}
{{- end}}
{{- if .Apart}}
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchExpressions: [{key: bastide/tenants, operator: DoesNotExist}]}]}
{{- else if .Avoids}}
      affinity:
        nodeAffinity:
          preferredDuringSchedulingIgnoredDuringExecution: [{weight: 100, preference: {matchExpressions: [{key: bastide/tenants, operator: DoesNotExist}]}}]
{{- end}}
{{- if or .Taints (not .Public)}}
      tolerations:
{{- range .Taints}}
        - {key: {{json .Key}}, operator: Exists, effect: {{.Effect}}}
{{- end}}
{{- if not .Public}}
        - {{leavesDeadNode}}
{{- end}}
{{- end}}
{{- if .Public}}
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      # Only root keeps the capability for ports below 1024. It has no other.
      securityContext: {runAsUser: 0, runAsGroup: 65532, seccompProfile: {type: RuntimeDefault}}
{{- else}}
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        seccompProfile: {type: RuntimeDefault}
        sysctls: [{name: net.ipv4.ip_unprivileged_port_start, value: "0"}] # Traefik needs the ports of the Gateway's listeners
      topologySpreadConstraints:
        - maxSkew: 1
{{- if .Budget}}
          minDomains: 2 # the second pod waits for a second node, so a rollout has to be able to end with one pod
{{- end}}
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          labelSelector: {matchLabels: {app.kubernetes.io/name: traefik}}
          matchLabelKeys: [pod-template-hash]
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector: {matchLabels: {app.kubernetes.io/name: traefik}}
          matchLabelKeys: [pod-template-hash]
{{- end}}
      containers:
        - name: traefik
          image: docker.io/library/traefik:{{.Traefik.Version}}
          args:
{{- range .Args}}
            - {{json .}}
{{- end}}
{{- if .Public}}
          env:
            - {name: KUBERNETES_SERVICE_HOST, value: localhost} # KubePrism
            - {name: KUBERNETES_SERVICE_PORT, value: "7445"}
{{- else}}
          lifecycle: {preStop: {sleep: {seconds: 15}}} # the load balancer needs 7 s to drop a node
{{- end}}
{{- if .Routers}}
          volumeMounts: [{name: address-lists, mountPath: /etc/edge, readOnly: true}]
{{- end}}
          ports: [{name: http, containerPort: 80}, {name: https, containerPort: 443}]
          readinessProbe: {httpGet: {path: /.well-known/bastide/ping, port: http}, periodSeconds: 2, timeoutSeconds: 2, failureThreshold: 5}
          resources: {requests: {cpu: 50m, memory: 64Mi}}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]{{if .Public}}, add: [NET_BIND_SERVICE]{{end}}}
{{- if not .Public}}
{{- if .Budget}}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: edge, namespace: bastide-edge}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector: {matchLabels: {app.kubernetes.io/name: traefik}}
{{- end}}
---
apiVersion: v1
kind: Service
metadata:
  name: edge
  namespace: bastide-edge
  annotations:
{{- range $key, $value := .Balancer}}
    {{$key}}: {{json $value}}
{{- end}}
spec:
  type: LoadBalancer
  externalTrafficPolicy: Local # Traefik sees the load balancer's address, and so believes its header
  selector: {app.kubernetes.io/name: traefik}
  ports: [{name: http, port: 80, targetPort: http}, {name: https, port: 443, targetPort: https}]
{{- end}}
