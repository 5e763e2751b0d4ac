package addons

import (
	"testing"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

func TestWhichChangesComeTogether(t *testing.T) {
	with := func(name, text string) addOn { return addOn{name: name, objects: []*kube.Object{decodeOne(t, text)}} }
	l := &Layer{Estate: &estate.Estate{}, Wanted: Wanted{all: []addOn{
		with("db", "{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data, namespace: shop}}"),
		with("site", "{apiVersion: v1, kind: ConfigMap, metadata: {name: site, namespace: blog}}"),
		with("base", "{apiVersion: v1, kind: Namespace, metadata: {name: shop}}"),
	}}}
	action := func(name string, op plan.Op, leaving int) plan.Action {
		return plan.Action{Step: blueprint.Step{Name: name}, Op: op, Existing: blueprint.AddOn{Old: leaving}}
	}
	pod := action(estate.MaintainName, plan.Update, 0)
	for name, c := range map[string]struct {
		a, other plan.Action
		want     bool
	}{
		"a new claim, and the pod":            {action("db", plan.Create, 0), pod, true},
		"an old claim, and the pod":           {action("db", plan.Update, 0), pod, false},
		"no claim, and the pod":               {action("site", plan.Create, 0), pod, false},
		"its new namespace":                   {action("db", plan.Update, 0), action("base", plan.Create, 0), true},
		"another new namespace":               {action("site", plan.Update, 0), action("base", plan.Create, 0), false},
		"a removal before others' deletions":  {action("operator", plan.Delete, 1), action("site", plan.Update, 1), true},
		"a removal next to others' additions": {action("operator", plan.Delete, 1), action("site", plan.Update, 0), false},
	} {
		if got := l.ComesWith(c.a, c.other); got != c.want {
			t.Errorf("%s: got %t", name, got)
		}
	}
}
