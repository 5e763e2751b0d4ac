package addons

import (
	"regexp"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/kube"
	"bastide/internal/outcome/shell"
)

// cannotChange has the words in which the API server's kinds refuse to change a field.
var cannotChange = regexp.MustCompile(`is immutable|are immutable|updates to .* are forbidden|cannot change roleRef|may not change once set`)

// immutable says that only a new object could have what the file says.
func immutable(err error) bool {
	told := kube.Answer(err)
	return apierrors.IsInvalid(err) && told != nil && told.Details != nil && len(told.Details.Causes) > 0 &&
		!slices.ContainsFunc(told.Details.Causes, func(c metav1.StatusCause) bool { return !cannotChange.MatchString(c.Message) })
}

// replaceByHand is the way on for such an object. It does not offer to delete what holds data.
func replaceByHand(r ref) string {
	const back = "write the old value or version back into the file"
	words, cost := slices.Concat([]string{"kubectl", "delete"}, address(r), []string{r.Name}), "it is missing until then"
	switch r.Kind {
	case "PersistentVolumeClaim", "PersistentVolume", "CustomResourceDefinition", "Namespace":
		return back + ", or give it another name: deleting it would delete its data"
	case "StatefulSet":
		words, cost = append(words, "--cascade=orphan"), "its pods and volumes stay"
	case "Deployment", "DaemonSet":
		cost = "its pods stop until then"
	case "Service":
		cost = "it loses its addresses"
	}
	return "Kubernetes cannot change that field: " + back + ", or delete the object with `bastide door ENV -- " + shell.Command(words...) +
		"`, and run the command again, which creates it; " + cost
}
