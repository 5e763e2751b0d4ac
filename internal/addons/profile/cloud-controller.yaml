apiVersion: v1
kind: ServiceAccount
metadata: {name: scaleway-cloud-controller, namespace: kube-system}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: bastide:cloud-controller}
rules:
  - {apiGroups: [""], resources: [nodes], verbs: [get, list, watch, update, patch, delete]}
  - {apiGroups: [""], resources: [services], verbs: [list, watch, patch]}
  - {apiGroups: [""], resources: [nodes/status, services/status], verbs: [patch]}
  - {apiGroups: [""], resources: [events], verbs: [create, patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: bastide:cloud-controller}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: bastide:cloud-controller}
subjects: [{kind: ServiceAccount, name: scaleway-cloud-controller, namespace: kube-system}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: bastide:cloud-controller, namespace: kube-system}
rules:
  - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [create]}
  - {apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [cloud-controller-manager], verbs: [get, update]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: bastide:cloud-controller, namespace: kube-system}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: bastide:cloud-controller}
subjects: [{kind: ServiceAccount, name: scaleway-cloud-controller, namespace: kube-system}]
---
apiVersion: v1
kind: Secret
metadata: {name: scaleway-cloud-controller, namespace: kube-system}
stringData: {SCW_ACCESS_KEY: {{json .AccessKey}}, SCW_SECRET_KEY: {{json .SecretKey}}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: scaleway-cloud-controller, namespace: kube-system}
spec:
  replicas: {{.Replicas}}
{{- if gt .Replicas 1}}
  strategy: {rollingUpdate: {maxUnavailable: 1}} # the second pod can wait for a second node
{{- end}}
  selector: {matchLabels: {app: scaleway-cloud-controller}}
  template:
    metadata:
      labels: {app: scaleway-cloud-controller}
      annotations: {bastide/key: {{json .KeyDigest}}} # another key restarts it
    spec:
      # It runs before there is a network for pods, cluster DNS or kube-proxy.
      hostNetwork: true
      dnsPolicy: Default
      priorityClassName: system-cluster-critical
      serviceAccountName: scaleway-cloud-controller
      nodeSelector: {node-role.kubernetes.io/control-plane: ""}
      tolerations:
        - {key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule}
        - {key: node.cloudprovider.kubernetes.io/uninitialized, operator: Exists, effect: NoSchedule}
        - {key: node.kubernetes.io/not-ready, operator: Exists, effect: NoSchedule}
{{- if gt .Replicas 1}}
        - {{leavesDeadNode}}
      topologySpreadConstraints: [{{spread "app" "scaleway-cloud-controller"}}]
{{- end}}
      containers:
        - name: cloud-controller
          image: scaleway/scaleway-cloud-controller-manager:v0.36.3
          args: [--cloud-provider=scaleway, --allow-untagged-cloud, --secure-port=0]
          resources: {requests: {cpu: 50m, memory: 64Mi}}
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}, readOnlyRootFilesystem: true}
          envFrom: [{secretRef: {name: scaleway-cloud-controller}}]
          env:
            - {name: KUBERNETES_SERVICE_HOST, value: localhost} # KubePrism
            - {name: KUBERNETES_SERVICE_PORT, value: "7445"}
            - {name: SCW_DEFAULT_PROJECT_ID, value: {{json .Project}}}
            - {name: SCW_DEFAULT_REGION, value: {{json .Region}}}
            - {name: SCW_DEFAULT_ZONE, value: {{json .Zone}}}
            - {name: PN_ID, value: {{json .Network}}} # the network in which load balancers reach the nodes
            - {name: SCW_CCM_TAGS, value: {{json .Tag}}} # load balancers belong to the estate
{{- if .Prefix}}
            - {name: SCW_CCM_PREFIX, value: {{json .Prefix}}}
{{- end}}
            - {name: DISABLE_TAGS_SYNC, value: "1"}
