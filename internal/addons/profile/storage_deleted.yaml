# The provisioner deletes only a volume that is Released. Kubernetes tries to write that phase every 15 seconds, and
# succeeds when maintain has set the reclaim policy Retain. Package reclaim defines the annotations.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: bastide-keep-deleted}
spec:
  matchConstraints:
    resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [UPDATE], resources: [persistentvolumes/status]}]
  matchConditions:
    - name: deletes-data
      expression: >-
        object.status.?phase.orValue('') == 'Released' && oldObject.status.?phase.orValue('') != 'Released' &&
        object.spec.persistentVolumeReclaimPolicy == 'Delete' && object.spec.?csi.driver.orValue('') == 'csi.scaleway.com'
  variables:
    - {name: claim, expression: "object.spec.?claimRef.?uid.orValue('none')"}
    - {name: place, expression: "object.spec.?claimRef[?'namespace'].orValue('')"}
    # The API server dates the new phase. The other conditions are those of Waiting.BeganEmpty.
    - name: shortLived
      expression: >-
        timestamp(object.status.lastPhaseTransitionTime) - timestamp(object.metadata.creationTimestamp) < duration('24h') &&
        object.metadata.name.matches('^pvc-.{14}4') && !object.metadata.?annotations[?'bastide/stands-for'].hasValue()
  validations:
    - expression: >-
        object.metadata.?annotations[?'bastide/discard'].orValue('') == variables.claim ||
{{- with .Tenants}}
        (variables.place in [{{range $name, $_ := .}}{{json $name}}, {{end}}] && variables.shortLived) ||
{{- end}}
        variables.place.startsWith('bastide-verify-')
      message: addons.storage.keepDeleted keeps this volume; bastide status has the commands that restore or delete it
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: bastide-keep-deleted
  annotations: # maintain obeys these too, because its file may be an old one
    bastide/keep-for: {{json .Period.String}}
{{- with .Unlisted}}
    bastide/tenant-storage: "{{.}}"
{{- end}}
{{- range $name, $bytes := .Tenants}}
    tenant-storage.bastide/{{$name}}: "{{$bytes}}"
{{- end}}
spec: {policyName: bastide-keep-deleted, validationActions: [Deny]}
{{- if .HasPod}}
---
# The pod of maintain may mark or retain a volume that would go with its claim, and discard a marked one.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: {name: bastide-maintain-volumes}
spec:
  matchConstraints:
    resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [UPDATE], resources: [persistentvolumes]}]
  matchConditions:
    - {name: pod, expression: "request.userInfo.username == 'system:serviceaccount:kube-system:bastide-maintain'"}
  variables:
    - {name: before, expression: "oldObject.metadata.?annotations.orValue({})"}
    - {name: after, expression: "object.metadata.?annotations.orValue({})"}
    - {name: claim, expression: "oldObject.spec.?claimRef.?uid.orValue('none')"}
  validations:
    - expression: >-
        [dyn(object.spec), dyn(oldObject.spec)].all(spec, spec.all(field, field == 'persistentVolumeReclaimPolicy' ||
        dyn(object.spec)[?field] == dyn(oldObject.spec)[?field])) &&
        ['labels', 'finalizers', 'ownerReferences'].all(field, dyn(object.metadata)[?field] == dyn(oldObject.metadata)[?field]) &&
        [variables.before, variables.after].all(notes, notes.all(key, variables.before[?key] == variables.after[?key] ||
        key in ['bastide/deleted-claim', 'bastide/kept-since', 'bastide/keep-for', 'bastide/tenant-storage', 'bastide/discard',
        'bastide/retained-for']))
      message: the pod of maintain may only mark or discard the volume of a deleted claim
      reason: Forbidden
    - expression: >-
        oldObject.spec.persistentVolumeReclaimPolicy == 'Delete' ||
        (variables.before[?'bastide/deleted-claim'].orValue('') == variables.claim &&
        variables.before[?'bastide/keep-for'].orValue('') != 'forever')
      message: the pod of maintain may not change a retained volume
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: {name: bastide-maintain-volumes}
spec: {policyName: bastide-maintain-volumes, validationActions: [Deny]}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata: {name: "bastide:maintain:volumes"}
rules: [{apiGroups: [""], resources: [persistentvolumes], verbs: [patch]}]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata: {name: "bastide:maintain:volumes"}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: "bastide:maintain:volumes"}
subjects: [{kind: ServiceAccount, name: bastide-maintain, namespace: kube-system}]
{{- end}}
