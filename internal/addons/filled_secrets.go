package addons

import (
	"encoding/base64"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/addons/object"
	"bastide/internal/addons/profile"
	"bastide/internal/estate"
	"bastide/internal/kube"
)

// FilledSecrets returns the keys of the add-ons' Secrets that depend on a ${NAME}, with today's values. The map's keys
// are NAMESPACE/NAME. It leaves out add-ons that cannot be read, or whose secrets have no value.
func FilledSecrets(e *estate.Estate) map[string]map[string][]byte {
	out := map[string]map[string][]byte{}
	all, _ := readFilled(e, profile.Facts{}) // the plan reports the mistakes
	for _, a := range all {
		if a.random != nil { // a key may also have a blank in the place of a password that the chart made
			continue
		}
		for _, o := range a.objects {
			twin := a.filled.twins[object.RefOf(o)]
			if twin != nil && len(a.filled.unread) == 0 && o.GetKind() == "Secret" && o.GetAPIVersion() == "v1" {
				out[o.GetNamespace()+"/"+o.GetName()] = differingData(o, twin)
			}
		}
	}
	return out
}

func differingData(secret, twin *kube.Object) map[string][]byte {
	out := map[string][]byte{}
	data, _, _ := unstructured.NestedStringMap(secret.Object, "data")
	other, _, _ := unstructured.NestedStringMap(twin.Object, "data")
	for key, encoded := range data {
		if value, err := base64.StdEncoding.DecodeString(encoded); err == nil && encoded != other[key] {
			out[key] = value
		}
	}
	return out
}
