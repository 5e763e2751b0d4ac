package refresh

import (
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/structured-merge-diff/v6/fieldpath"

	"bastide/internal/kube"
)

// merge writes entries into the map at a path of an object. bastide becomes the manager of the new ones, as if it had
// applied them. Otherwise no later up could remove them.
func merge[V string | []byte](o metav1.Object, have, want map[string]V, path ...string) map[string]V {
	added := fieldpath.NewSet()
	for key, value := range want {
		if _, has := have[key]; !has {
			var field fieldpath.Path
			for _, name := range append(path, key) {
				field = append(field, fieldpath.PathElement{FieldName: &name})
			}
			added.Insert(field)
		}

		if have == nil {
			have = map[string]V{}
		}
		have[key] = value
	}

	addAppliedFields(o, added)
	return have
}

// addAppliedFields makes bastide the manager of more fields. It does nothing if bastide has never applied the object,
// or if the managed fields cannot be converted.
func addAppliedFields(o metav1.Object, added *fieldpath.Set) {
	fields := appliedFields(o)
	if fields == nil || added.Empty() {
		return
	}

	var managed fieldpath.Set
	if err := managed.FromJSON(fields.GetRawReader()); err != nil {
		return
	}

	raw, err := managed.Union(added).ToJSON()
	if err != nil {
		return
	}
	fields.SetRawBytes(raw)
}

// appliedFields returns the fields that bastide manages, or nil if it has never applied the object.
func appliedFields(o metav1.Object) *metav1.FieldsV1 {
	for _, entry := range o.GetManagedFields() {
		if entry.Manager == kube.Manager && entry.Operation == metav1.ManagedFieldsOperationApply {
			return entry.FieldsV1
		}
	}
	return nil
}
