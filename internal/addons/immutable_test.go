package addons

import (
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"bastide/internal/kube"
)

func TestAFieldThatCannotChangeHasAWayOn(t *testing.T) {
	spec := field.NewPath("spec")
	for _, c := range []struct {
		kind    string
		refusal *field.Error
		advice  string
	}{
		{"DaemonSet", field.Invalid(spec, "b", "field is immutable"), "kubectl ENV delete --namespace agent daemonset a --cascade=orphan`"},
		{"StatefulSet", field.Forbidden(spec, "updates to statefulset spec for fields other than 'replicas' are forbidden"),
			"statefulset a --cascade=orphan`"},
		{"RoleBinding", field.Invalid(spec, "b", "cannot change roleRef"), "kubectl ENV delete --namespace agent rolebinding a`"},
		{"PersistentVolumeClaim", field.Forbidden(spec, "spec is immutable after creation"), "deleting it would delete its data"},
		{"PriorityClass", field.Forbidden(spec, "may not be changed in an update."), "priorityclass a`"},
		{"DaemonSet", field.Required(spec, "a name"), "correct the values of agent"},
	} {
		objects, err := kube.Decode([]byte("{apiVersion: v1, kind: " + c.kind + ", metadata: {name: a, namespace: agent}}"))
		if err != nil {
			t.Fatal(err)
		}
		refused := apierrors.NewInvalid(schema.GroupKind{Kind: c.kind}, "a", field.ErrorList{c.refusal})
		s, err := afterFailedDryRun(objects[0], objects[0], refused)
		if err != nil {
			t.Fatal(err)
		}
		o, _ := describe(addOn{name: "agent", objects: objects}, []seen{s})
		if !strings.Contains(o.Remedy.Text, c.advice) || strings.Count(o.Broken, c.refusal.Detail) != 1 {
			t.Errorf("%s: %s\n%s", c.kind, o.Broken, o.Remedy.Text)
		}
	}
}
