apiVersion: storage.k8s.io/v1
kind: CSIDriver
metadata: {name: csi.scaleway.com}
spec: {attachRequired: true, podInfoOnMount: true}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata:
  name: scw-bssd
  annotations: {storageclass.kubernetes.io/is-default-class: "true"}
provisioner: csi.scaleway.com
reclaimPolicy: Delete
volumeBindingMode: WaitForFirstConsumer
allowVolumeExpansion: true
{{- template "only-instances" .}}
---
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: scw-bssd-retain}
provisioner: csi.scaleway.com
reclaimPolicy: Retain
volumeBindingMode: WaitForFirstConsumer
allowVolumeExpansion: true
{{- template "only-instances" .}}
---
apiVersion: v1
kind: ServiceAccount
metadata: {name: scaleway-storage, namespace: kube-system}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: bastide:storage}
rules:
  - {apiGroups: [""], resources: [persistentvolumes], verbs: [get, list, watch, create, patch, delete]}
  - {apiGroups: [""], resources: [persistentvolumeclaims], verbs: [get, list, watch, update]}
  - {apiGroups: [""], resources: [persistentvolumeclaims/status], verbs: [patch]}
  - {apiGroups: [""], resources: [nodes, pods], verbs: [get, list, watch]}
  - {apiGroups: [""], resources: [events], verbs: [list, watch, create, update, patch]}
  - {apiGroups: [""], resources: [secrets], verbs: [get, list]} # passphrases of encrypted volumes
  - {apiGroups: [storage.k8s.io], resources: [storageclasses, csinodes, volumeattributesclasses], verbs: [get, list, watch]}
  - {apiGroups: [storage.k8s.io], resources: [volumeattachments], verbs: [get, list, watch, patch]}
  - {apiGroups: [storage.k8s.io], resources: [volumeattachments/status], verbs: [patch]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: bastide:storage}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: bastide:storage}
subjects: [{kind: ServiceAccount, name: scaleway-storage, namespace: kube-system}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {name: bastide:storage, namespace: kube-system}
rules:
  - {apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, list, watch, create, update, patch, delete]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {name: bastide:storage, namespace: kube-system}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: bastide:storage}
subjects: [{kind: ServiceAccount, name: scaleway-storage, namespace: kube-system}]
---
apiVersion: v1
kind: Secret
metadata: {name: scaleway-storage, namespace: kube-system}
stringData: {SCW_ACCESS_KEY: {{json .AccessKey}}, SCW_SECRET_KEY: {{json .SecretKey}}}
---
# Instances without a public address do not reach the metadata service. So each node finds here
# what cloud-init would have written.
apiVersion: v1
kind: ConfigMap
# The driver offers 15 volumes, less those of the type scratch. So that type stands for the ephemeral volume.
metadata: {name: scaleway-instances, namespace: kube-system}
data:
{{- range .Servers}}
  {{json .Node}}: '{"ds":{"meta_data":{"id":{{json .ID}},"location":{"zone_id":{{json .Zone}}}
    {{- if .Ephemeral}},"volumes":{"1":{"volume_type":"scratch"}}{{end}}}}}'
{{- end}}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: scaleway-storage-controller, namespace: kube-system}
spec:
  replicas: {{.Replicas}}
{{- if gt .Replicas 1}}
  strategy: {rollingUpdate: {maxUnavailable: 1}} # the second pod can wait for a second node
{{- end}}
  selector: {matchLabels: {app: scaleway-storage-controller}}
  template:
    metadata:
      labels: {app: scaleway-storage-controller}
      annotations: {bastide/key: {{json .KeyDigest}}} # another key restarts it
    spec:
      priorityClassName: system-cluster-critical
      serviceAccountName: scaleway-storage
{{- if .PublicNodes}}
      nodeSelector: {node-role.kubernetes.io/control-plane: ""} # its API key stays off the workers, which face the internet
{{- end}}
      tolerations:
        - {key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule}
        - {{leavesDeadNode}}
{{- if gt .Replicas 1}}
      topologySpreadConstraints: [{{spread "app" "scaleway-storage-controller"}}]
{{- end}}
      containers:
        - name: scaleway-csi
          image: scaleway/scaleway-csi:v0.3.6
          args: [--mode=controller, --endpoint=unix:///csi/csi.sock, {{json (print "--prefix=" .Name "-")}}]
          envFrom: [{secretRef: {name: scaleway-storage}}]
          env:
            - {name: SCW_DEFAULT_PROJECT_ID, value: {{json .Project}}}
            - {name: SCW_DEFAULT_REGION, value: {{json .Region}}}
            - {name: SCW_DEFAULT_ZONE, value: {{json .Zone}}}
          volumeMounts: [{name: socket, mountPath: /csi}]
        - name: provisioner
          image: registry.k8s.io/sig-storage/csi-provisioner:v5.3.0
          # Without --strict-topology, the driver needs an answer from every zone, and takes another one after any error.
          args: [--csi-address=/csi/csi.sock, --leader-election, --feature-gates=Topology=true, --strict-topology, --default-fstype=ext4]
          volumeMounts: [{name: socket, mountPath: /csi}]
        - name: attacher
          image: registry.k8s.io/sig-storage/csi-attacher:v4.9.0
          args: [--csi-address=/csi/csi.sock, --leader-election]
          volumeMounts: [{name: socket, mountPath: /csi}]
        - name: resizer
          image: registry.k8s.io/sig-storage/csi-resizer:v1.14.0
          args: [--csi-address=/csi/csi.sock, --leader-election]
          volumeMounts: [{name: socket, mountPath: /csi}]
      volumes: [{name: socket, emptyDir: {}}]
---
apiVersion: apps/v1
kind: DaemonSet
metadata: {name: scaleway-storage-node, namespace: kube-system}
spec:
  selector: {matchLabels: {app: scaleway-storage-node}}
  template:
    metadata: {labels: {app: scaleway-storage-node}}
    spec:
      priorityClassName: system-node-critical
{{- if .Metal}}
      affinity: # its volumes are for Instances
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms: [{matchExpressions: [{key: bastide/pool, operator: DoesNotExist}]}]
{{- end}}
      automountServiceAccountToken: false
      tolerations: [{operator: Exists}]
      containers:
        - name: scaleway-csi
          image: scaleway/scaleway-csi:v0.3.6
          args: [--mode=node, --endpoint=unix:///csi/csi.sock]
          securityContext: {privileged: true}
          env: [{name: NODE, valueFrom: {fieldRef: {fieldPath: spec.nodeName}}}]
          volumeMounts:
            - {name: plugin, mountPath: /csi}
            - {name: kubelet, mountPath: /var/lib/kubelet, mountPropagation: Bidirectional}
            - {name: devices, mountPath: /dev}
            - {name: instances, mountPath: /run/cloud-init/instance-data.json, subPathExpr: $(NODE), readOnly: true}
        - name: registrar
          image: registry.k8s.io/sig-storage/csi-node-driver-registrar:v2.14.0
          args: [--csi-address=/csi/csi.sock, --kubelet-registration-path=/var/lib/kubelet/plugins/csi.scaleway.com/csi.sock]
          volumeMounts:
            - {name: plugin, mountPath: /csi}
            - {name: registration, mountPath: /registration}
      volumes:
        - {name: plugin, hostPath: {path: /var/lib/kubelet/plugins/csi.scaleway.com, type: DirectoryOrCreate}}
        - {name: registration, hostPath: {path: /var/lib/kubelet/plugins_registry, type: DirectoryOrCreate}}
        - {name: kubelet, hostPath: {path: /var/lib/kubelet, type: Directory}}
        - {name: devices, hostPath: {path: /dev}}
        - {name: instances, configMap: {name: scaleway-instances}}
{{- if .Deleted.Period}}
---
{{template "storage_deleted.yaml" .Deleted}}
{{- end}}
{{- define "only-instances"}}
{{- if .Metal}}
# Only nodes with the driver have this label. On another one, a pod would wait for its volume for ever.
allowedTopologies: [{matchLabelExpressions: [{key: topology.csi.scaleway.com/zone, values: [{{range .RegionZones}}{{json .}}, {{end}}]}]}]
{{- end}}
{{- end}}
