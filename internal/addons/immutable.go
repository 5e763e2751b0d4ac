package addons

import (
	"fmt"
	"reflect"
	"regexp"
	"slices"

	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"bastide/internal/addons/object"
	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
)

// cannotChange matches the messages with which the API server refuses to change an immutable field.
var cannotChange = regexp.MustCompile(
	"is immutable|are immutable|updates to .* are forbidden|cannot change roleRef|may not change once set|" +
		"may not be changed in an update|updates may not (change|add or remove)")

// immutable reports whether the API server refused a change only because the fields cannot change.
func immutable(err error) bool {
	told := kube.Answer(err)
	return apierrors.IsInvalid(err) && told != nil && told.Details != nil && len(told.Details.Causes) > 0 &&
		!slices.ContainsFunc(told.Details.Causes, func(c metav1.StatusCause) bool {
			return !cannotChange.MatchString(c.Message)
		})
}

// advisedRefusal is a refusal of the API server, with what the user can do about it.
type advisedRefusal struct {
	error
	remedy advice.Advice
}

func (u *advisedRefusal) Unwrap() error { return u.error }

// replaceByHand tells the user how to replace an object whose immutable field differs from the file. o is the object
// of the file, and have that of the cluster. No command in the advice deletes data.
func replaceByHand(o, have *kube.Object) advice.Advice {
	const back = "write the old value or version back into the file"
	r := object.RefOf(o)
	remove := advice.Kubectl("delete").With(object.Address(r)...).With(r.Name)
	cost := "it is missing until then"
	then := ""
	old, reselected := oldSelector(o, have)
	switch {
	case object.HoldsData(r):
		return advice.Say(back + ", or give it another name: deleting it would delete its data")
	case object.ReasonToKeep(have) != "":
		return advice.Sayf("%s, or give it another name: the old one then stays, as its annotation %s asks",
			back, object.ResourcePolicy)
	case r.Custom():
		keep := advice.Kubectl("annotate").With(object.Address(r)...).With(r.Name, object.ResourcePolicy+"=keep")
		return advice.Sayf("%s, or keep it with `%s` and give the new one another name: "+
			"its operator may delete data with it", back, keep)
	case lostTemplate(o, have) != "":
		return advice.Sayf("%s: without its claim template %s, the pods would start without their data; if you want "+
			"that, delete the object with `%s`, run the command again, and delete its old pods; their volumes stay",
			back, lostTemplate(o, have), remove.With("--cascade=orphan"))
	case r.Kind == "StatefulSet" && reselected: // the new one would not adopt the pods, and needs their names
		remove = remove.With("--cascade=orphan")
		cost = "its pods stop until then, and its volumes stay"
		removePods := advice.Kubectl("delete", "--namespace", have.GetNamespace(), "pods", "--selector", old)
		then = fmt.Sprintf(", then its pods with `%s`", removePods)
	case r.Kind == "StatefulSet":
		remove = remove.With("--cascade=orphan")
		cost = "its pods and volumes stay, and the volumes keep their size and class"
	case (r.Kind == "Deployment" || r.Kind == "DaemonSet") && !reselected:
		remove = remove.With("--cascade=orphan")
		cost = "its pods stay"
	case r.Kind == "Deployment" || r.Kind == "DaemonSet":
		cost = "its pods stop until then"
	case r.Kind == "Service":
		cost = "it loses its addresses"
	}
	return advice.Sayf("Kubernetes cannot change that field: %s, or delete the object with `%s`%s, "+
		"and run the command again, which creates it; %s", back, remove, then, cost).And(growClaims(o, have))
}

// lostTemplate names a claim template of a StatefulSet that the file lacks, or returns "".
func lostTemplate(o, have *kube.Object) string {
	next := asStatefulSet(o).Spec.VolumeClaimTemplates
	for _, old := range asStatefulSet(have).Spec.VolumeClaimTemplates {
		if !slices.ContainsFunc(next, func(c core.PersistentVolumeClaim) bool { return c.Name == old.Name }) {
			return old.Name
		}
	}
	return ""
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
