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
	fields := appliedFields(o)
	var managed fieldpath.Set
	if fields == nil || added.Empty() || managed.FromJSON(fields.GetRawReader()) != nil {
		return have
	}
	if raw, err := managed.Union(added).ToJSON(); err == nil {
		fields.SetRawBytes(raw)
	}
	return have
}

// appliedFields is nil for an object that bastide has never applied.
func appliedFields(o metav1.Object) *metav1.FieldsV1 {
	for _, entry := range o.GetManagedFields() {
		if entry.Manager == kube.Manager && entry.Operation == metav1.ManagedFieldsOperationApply {
			return entry.FieldsV1
		}
	}
	return nil
}
