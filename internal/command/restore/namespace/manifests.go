package namespace

import (
	"encoding/json"
	"slices"
	"strings"

	batch "k8s.io/api/batch/v1"
	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/yaml"

	"bastide/internal/addons/object"
	"bastide/internal/kube"
	"bastide/internal/outcome/mask"
)

// manifestOf returns a stored object without what the cluster had assigned to it. It removes the owners, because their
// UIDs no longer exist, and the garbage collector would delete the object.
func manifestOf(stored *kube.Object) *kube.Object {
	o := stored.DeepCopy()
	delete(o.Object, "metadata")
	o.SetName(stored.GetName())
	o.SetNamespace(stored.GetNamespace())
	o.SetLabels(stored.GetLabels())
	o.SetAnnotations(stored.GetAnnotations())
	if scheme.Scheme.Recognizes(o.GroupVersionKind()) { // the status of a custom resource can be ordinary data
		delete(o.Object, "status")
	}

	remove(o, "metadata.annotations", progressAnnotation, ownerlessAnnotation)

	switch kindOf(o) {
	case "Pod":
		remove(o, "spec", "ephemeralContainers", "priority")
		if !pinned(stored, "nodeName") {
			remove(o, "spec", "nodeName")
		}
	case "Service":
		// The ID of its load balancer is kept. Scaleway's cloud controller does not delete one that it did not name, and
		// replaces one that was deleted.
		headless := object.Text(o, "spec", "clusterIP") == core.ClusterIPNone
		if !headless && !pinned(stored, "clusterIP") && !pinned(stored, "clusterIPs") {
			remove(o, "spec", "clusterIP", "clusterIPs")
		}
	case "Secret":
		if object.Text(o, "type") == string(core.SecretTypeServiceAccountToken) {
			remove(o, "data", core.ServiceAccountTokenKey, core.ServiceAccountRootCAKey)
			remove(o, "metadata.annotations", core.ServiceAccountUIDKey)
		}
	case "Job.batch":
		if manual, _, _ := unstructured.NestedBool(o.Object, "spec", "manualSelector"); !manual {
			remove(o, "spec", "selector")
			remove(o, "metadata.labels", "controller-uid", batch.ControllerUidLabel)
			remove(o, "spec.template.metadata.labels", "controller-uid", batch.ControllerUidLabel)
		}
	case "PersistentVolumeClaim":
		remove(o, "spec", "volumeName", "dataSource", "dataSourceRef")
		remove(o, "metadata.annotations", "pv.kubernetes.io/bind-completed", "pv.kubernetes.io/bound-by-controller",
			"volume.kubernetes.io/selected-node", "volume.kubernetes.io/storage-provisioner",
			"volume.beta.kubernetes.io/storage-provisioner")
	}
	return o
}

// remove deletes keys from the map at a dotted path of an object.
func remove(o *kube.Object, below string, keys ...string) {
	for _, key := range keys {
		unstructured.RemoveNestedField(o.Object, append(strings.Split(below, "."), key)...)
	}
}

// pinned reports whether a manifest has set a field of the spec that the cluster would otherwise assign. No apply can
// change such a field, so the next one fails if the object is restored with another value.
func pinned(o metav1.Object, field string) bool {
	// kubectl does not become the manager of a field that had its value already.
	if hasField([]byte(o.GetAnnotations()[core.LastAppliedConfigAnnotation]), "spec", field) {
		return true
	}
	withoutManifest := []string{"kube-controller-manager", "before-first-apply", creator, manager}
	return slices.ContainsFunc(o.GetManagedFields(), func(m metav1.ManagedFieldsEntry) bool {
		return m.Subresource == "" && !slices.Contains(withoutManifest, m.Manager) && manages(m, "f:spec", "f:"+field)
	})
}

func manages(m metav1.ManagedFieldsEntry, field ...string) bool {
	fields, err := json.Marshal(m.FieldsV1)
	return err == nil && hasField(fields, field...)
}

func hasField(document []byte, field ...string) bool {
	for _, key := range field {
		var fields map[string]json.RawMessage
		if json.Unmarshal(document, &fields) != nil {
			return false
		}
		document = fields[key]
	}
	return document != nil
}

// YAML returns the namespace and its objects as manifests for kubectl. A masked value is not valid base64, so
// Kubernetes refuses such a Secret.
func (c *Content) YAML(showSecrets bool) (string, error) {
	var docs []string
	printed := c.objects
	if len(c.only) == 0 { // kubectl would run a finished Job
		printed = slices.DeleteFunc(append([]*kube.Object{c.namespace}, c.objects...), returnsFinished)
	}
	for _, stored := range printed {
		o := manifestOf(stored)
		if kindOf(o) == "Secret" && !showSecrets {
			maskValues(o, "data")
			maskValues(o, "metadata", "annotations") // kubectl and others keep a copy of the data there
		}

		doc, err := yaml.Marshal(o.Object)
		if err != nil {
			return "", err
		}
		docs = append(docs, string(doc))
	}
	return strings.Join(docs, "---\n"), nil
}

func maskValues(o *kube.Object, field ...string) {
	found, _, _ := unstructured.NestedFieldNoCopy(o.Object, field...)
	values, _ := found.(map[string]any)
	for key := range values {
		values[key] = mask.Hidden
	}
}

// Notes lists what the etcd snapshot contains and a restore leaves out.
func (c *Content) Notes() (notes []string) {
	if len(c.finished) > 0 {
		notes = append(notes, "finished Jobs are left out, so that they do not run again: "+some(c.finished))
	}
	if len(c.backups) > 0 {
		notes = append(notes, "these are left out, so that they are not taken again: "+some(c.backups))
	}

	for _, why := range c.unreadable {
		notes = append(notes, "left out: "+why)
	}
	return notes
}
