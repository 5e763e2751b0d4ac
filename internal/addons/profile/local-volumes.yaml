{{- range .Local.Classes}}
apiVersion: storage.k8s.io/v1
kind: StorageClass
metadata: {name: {{json .}}}
provisioner: kubernetes.io/no-provisioner
reclaimPolicy: Retain
volumeBindingMode: WaitForFirstConsumer
---
{{- end}}
{{- range .Local.Volumes}}
apiVersion: v1
kind: PersistentVolume
metadata: {name: {{json (print .Node "." .Name)}}}
spec:
  storageClassName: {{json .Class}}
  capacity: {storage: {{json .Capacity}}}
  accessModes: [ReadWriteOnce]
  # Nothing erases a volume, so no other claim may get it.
  persistentVolumeReclaimPolicy: Retain
  local: {path: {{json (print "/var/mnt/" .UserVolume)}}}
  nodeAffinity:
    required:
      nodeSelectorTerms:
        - matchExpressions:
            - {key: kubernetes.io/hostname, operator: In, values: [{{json .Node}}]}
            # bastide withholds this label if the volume has left the file, or if the disk of its claim is gone.
            - {key: {{json .Label}}, operator: Exists}
---
{{- end}}
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: bastide-local-volumes}
spec:
  matchConstraints:
    resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [persistentvolumeclaims, persistentvolumeclaims/status]}]
  variables:
    # Kubernetes prefers the old annotation to the field.
    - name: class
      expression: >-
        object.metadata.?annotations[?"volume.beta.kubernetes.io/storage-class"].orValue(object.spec.?storageClassName.orValue(""))
    - name: unchanged
      expression: >-
        oldObject != null && variables.class ==
        oldObject.metadata.?annotations[?"volume.beta.kubernetes.io/storage-class"].orValue(oldObject.spec.?storageClassName.orValue(""))
  validations:
    - expression: >-
        variables.unchanged || variables.class != "bastide-local" ||
        !has(namespaceObject.metadata.labels) || !("bastide/tenant" in namespaceObject.metadata.labels)
      message: a tenant gets only local volumes that name its namespace in metal.volumes; their class is bastide-local.NAMESPACE
    - expression: >-
        variables.unchanged || !variables.class.startsWith("bastide-local.") || variables.class == "bastide-local." + request.namespace
      message: the local volumes of this class are for another namespace
    # Kubernetes gives a claim with this annotation any free volume that it names, whatever the class.
    - expression: >-
        !object.metadata.?annotations[?"pv.kubernetes.io/bind-completed"].hasValue() ||
        oldObject != null && oldObject.metadata.?annotations[?"pv.kubernetes.io/bind-completed"].hasValue() &&
        object.spec.?volumeName == oldObject.spec.?volumeName ||
        authorizer.group("").resource("persistentvolumes").check("update").allowed()
      message: only Kubernetes binds a claim; remove the annotation pv.kubernetes.io/bind-completed
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: bastide-local-volumes}
spec: {policyName: bastide-local-volumes, validationActions: [Deny]}
