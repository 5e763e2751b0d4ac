package addons

import (
	"encoding/base64"
	"encoding/json"
	"fmt"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/addons/object"
	"bastide/internal/kube"
	"bastide/internal/outcome"
)

// mostListBytes limits the list of an add-on's objects. Its inventory is one ConfigMap of at most 1 MiB. During a
// rollout that has the old list, the new list, and mostFootprintBytes in base64.
const mostListBytes = 300 << 10

// refuseOversized refuses more objects than one add-on may have. name says what has them.
func refuseOversized(name string, objects []*kube.Object) error {
	list, err := json.Marshal(object.RefsOf(objects))
	if err != nil || len(list) <= mostListBytes {
		return err
	}
	return outcome.Refuse(fmt.Sprintf("%s has too many objects for one add-on", name),
		fmt.Sprintf("the list of its %d objects takes %d KiB, and an add-on's inventory has room for %d KiB",
			len(objects), (len(list)+1023)>>10, mostListBytes>>10),
		"split it into several add-ons; an object that moves to another add-on is not deleted")
}

// dataSize returns the bytes in the values of a ConfigMap or a Secret, and 0 for another kind.
func dataSize(o *kube.Object) (total int) {
	if o.GetAPIVersion() != "v1" || (o.GetKind() != "ConfigMap" && o.GetKind() != "Secret") {
		return 0
	}
	sizes := map[string]int{}
	for _, field := range []string{"data", "binaryData", "stringData"} { // the last overrides the first
		values, _, _ := unstructured.NestedStringMap(o.Object, field)
		for key, value := range values {
			sizes[key] = len(value)
			if field == "binaryData" || (field == "data" && o.GetKind() == "Secret") {
				decoded, _ := base64.StdEncoding.DecodeString(value) // misfit has checked it
				sizes[key] = len(decoded)
			}
		}
	}
	for _, size := range sizes {
		total += size
	}
	return total
}
