package ingress

import (
	"fmt"

	"bastide/internal/estate"
)

// Policy is the name of the admission policy with the rules.
const Policy = estate.EdgeNamespace + "-ingresses"

// Validation is a rule as that policy has it.
type Validation struct{ Expression, Message string }

// Validations are the rules of an estate.
func Validations(e *estate.Estate) (all []Validation) {
	for _, r := range rules(e) {
		all = append(all, Validation{r.expression, "the edge does not serve this Ingress: " + r.message})
	}
	return all
}

// Visible holds in CEL for an Ingress that the proxy sees.
var Visible = fmt.Sprintf("object.spec.?ingressClassName.or(object.metadata.?annotations[?%q]).orValue('') == %q && "+
	"!(%q in object.metadata.?labels.orValue({}))", classAnnotation, Class, Unserved)
