package addons

import (
	"reflect"
	"regexp"
	"slices"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"bastide/internal/kube"
	"bastide/internal/outcome/shell"
)

// cannotChange has the words in which the API server's kinds refuse to change a field. The last ones are about
// the defaults of a Deployment's old strategy, which no apply removes.
var cannotChange = regexp.MustCompile("is immutable|are immutable|updates to .* are forbidden|cannot change roleRef|may not change once set|" +
	"may not be changed in an update|updates may not (change|add or remove)|may not be specified when strategy `type` is 'Recreate'")

// immutable says that only a new object could have what the file says.
func immutable(err error) bool {
	told := kube.Answer(err)
	return apierrors.IsInvalid(err) && told != nil && told.Details != nil && len(told.Details.Causes) > 0 &&
		!slices.ContainsFunc(told.Details.Causes, func(c metav1.StatusCause) bool { return !cannotChange.MatchString(c.Message) })
}

// unchangeable is such a refusal with its way on.
type unchangeable struct {
	error
	remedy string
}

func (u *unchangeable) Unwrap() error { return u.error }

// replaceByHand is the way on for such an object. No command of it deletes data.
func replaceByHand(o, have *kube.Object) string {
	const back = "write the old value or version back into the file"
	r := refOf(o)
	words := slices.Concat([]string{"kubectl", "delete"}, address(r), []string{r.Name})
	cost := "it is missing until then"
	then := ""
	old, reselected := oldSelector(o, have)
	switch {
	case kept(r):
		return back + ", or give it another name: deleting it would delete its data"
	case stays(have) != "":
		return back + ", or give it another name: the old one then stays, as its annotation " + resourcePolicy + " asks"
	case r.custom():
		return back + ", or keep it with `bastide door ENV -- " + shell.Command(slices.Concat([]string{"kubectl", "annotate"}, address(r), []string{r.Name, resourcePolicy + "=keep"})...) +
			"` and give the new one another name: its operator may delete data with it"
	case r.Kind == "StatefulSet" && reselected: // the new one would not adopt the pods, and needs their names
		words = append(words, "--cascade=orphan")
		cost = "its pods stop until then, and its volumes stay"
		then = ", then its pods with `bastide door ENV -- " + shell.Command("kubectl", "delete", "--namespace", have.GetNamespace(), "pods", "--selector", old) + "`"
	case r.Kind == "StatefulSet":
		words = append(words, "--cascade=orphan")
		cost = "its pods and volumes stay, and the volumes keep their size and class"
	case (r.Kind == "Deployment" || r.Kind == "DaemonSet") && !reselected:
		words = append(words, "--cascade=orphan")
		cost = "its pods stay"
	case r.Kind == "Deployment" || r.Kind == "DaemonSet":
		cost = "its pods stop until then"
	case r.Kind == "Service":
		cost = "it loses its addresses"
	}
	return "Kubernetes cannot change that field: " + back + ", or delete the object with `bastide door ENV -- " + shell.Command(words...) + "`" + then +
		", and run the command again, which creates it; " + cost
}

// oldSelector is the selector of a workload's present pods, and says whether the file has another.
func oldSelector(o, have *kube.Object) (_ string, changed bool) {
	old, _, _ := unstructured.NestedMap(have.Object, "spec", "selector")
	next, _, _ := unstructured.NestedMap(o.Object, "spec", "selector")
	var selector metav1.LabelSelector
	if reflect.DeepEqual(old, next) || runtime.DefaultUnstructuredConverter.FromUnstructured(old, &selector) != nil {
		return "", false
	}
	return metav1.FormatLabelSelector(&selector), true
}
