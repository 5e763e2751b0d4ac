package addons

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/addons/object"
	"bastide/internal/kube"
	"bastide/internal/outcome"
)

// checkControllers refuses a second cloud controller. Each would give nodes its own IDs, and delete
// those that the other one added.
func checkControllers(all []addOn) error {
	var first string
	for _, a := range all {
		for _, o := range a.objects {
			if !controlsNodes(o) {
				continue
			}
			this := fmt.Sprintf("%s of the add-on %s", object.RefOf(o), a.name)
			if first != "" {
				return &mistake{a.name, outcome.Refuse("there are two cloud controllers: "+first+", and "+this,
					"each gives nodes its own IDs, and can delete nodes of the other one",
					"remove one of the two; addons.cloudController.enabled: false removes that of bastide")}
			}
			first = this
		}
	}
	return nil
}

// controlsNodes says whether an object runs a cloud controller. Their images have the name that
// Kubernetes gave to the program. One that only approves certificates is none.
func controlsNodes(o *kube.Object) bool {
	containers, _, _ := unstructured.NestedSlice(o.Object, "spec", "template", "spec", "containers")
	return slices.ContainsFunc(containers, func(c any) bool {
		container, _ := c.(map[string]any)
		image, _, _ := unstructured.NestedString(container, "image")
		if !strings.Contains(image, "cloud-controller-manager") {
			return false
		}
		command, _, _ := unstructured.NestedStringSlice(container, "command")
		args, _, _ := unstructured.NestedStringSlice(container, "args")
		for _, arg := range slices.Concat(command, args) {
			if names, is := strings.CutPrefix(arg, "--controllers="); is {
				return strings.Contains(names, "*") || strings.Contains(names, "cloud-node")
			}
		}
		return true
	})
}
