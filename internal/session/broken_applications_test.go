package session

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"

	"bastide/internal/addons"
	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/run"
)

var (
	readyAddOn   = plan.Observed{Settled: true, Spec: blueprint.AddOn{}}
	unreadyAddOn = plan.Observed{Status: "not ready", Spec: blueprint.AddOn{}}
	refusedAddOn = plan.Observed{Settled: true, Broken: "the cluster refuses it", Spec: blueprint.AddOn{}}
	leavingAddOn = plan.Observed{Settled: true, Spec: blueprint.AddOn{Old: 1}}
)

// surveyOfAddOns returns a survey with the storage driver and the application shop, which are ready by default.
func surveyOfAddOns(t *testing.T, nodesDown bool, observed map[string]plan.Observed) *Survey {
	e, err := estate.Load("../estate/testdata/valid/minimal.yaml")
	if err != nil {
		t.Fatal(err)
	}

	var nodes blueprint.KubernetesNodes
	if !nodesDown {
		nodes.Ready = make([]string, len(e.Nodes()))
	}
	v := &Survey{Estate: e, Graph: &blueprint.Graph{}, AddOns: &addons.Layer{Estate: e}}
	v.Live.Steps = map[string]plan.Observed{
		blueprint.ID(blueprint.KindKubernetesNodes, e.Name): {Settled: true, Spec: nodes},
	}

	e.Addons.Storage.Enabled = new(true)
	e.Addons.Manifests = []estate.Manifests{{Name: "shop"}}
	if v.Graph, err = blueprint.Build(e, nil, nil); err != nil {
		t.Fatal(err)
	}
	for _, step := range v.Graph.Steps {
		if step.Kind == blueprint.KindAddOn {
			v.Live.Steps[step.ID] = readyAddOn
		}
	}
	for name, o := range observed {
		v.Live.Steps[blueprint.ID(blueprint.KindAddOn, name)] = o
	}
	return v
}

// plannedAddOns returns the add-ons that a plan does not keep.
func plannedAddOns(v *Survey) (names []string) {
	for _, a := range plan.Make(v.Graph, v.Live).Actions {
		if a.Step.Kind == blueprint.KindAddOn && a.Op != plan.Keep {
			names = append(names, a.Step.Name)
		}
	}
	return names
}

func TestOnlyBrokenApplicationsAreLeftOut(t *testing.T) {
	for name, c := range map[string]struct {
		observed  map[string]plan.Observed
		nodesDown bool
		planned   string
		lines     int
	}{
		"refused":                   {observed: map[string]plan.Observed{"shop": refusedAddOn}, lines: 1},
		"unready":                   {observed: map[string]plan.Observed{"shop": unreadyAddOn}, lines: 1},
		"unready, and a node down":  {map[string]plan.Observed{"shop": unreadyAddOn}, true, "shop", 0},
		"built in":                  {observed: map[string]plan.Observed{"storage": refusedAddOn}, planned: "storage"},
		"a removal":                 {observed: map[string]plan.Observed{"old": leavingAddOn}, planned: "old"},
		"a removal, and one broken": {observed: map[string]plan.Observed{"old": leavingAddOn, "shop": refusedAddOn}, lines: 2},
	} {
		t.Run(name, func(t *testing.T) {
			v := surveyOfAddOns(t, c.nodesDown, c.observed)
			var broken BrokenApplications

			broken.leaveOut(v, nil)

			if have := strings.Join(plannedAddOns(v), " "); have != c.planned || len(broken.Lines()) != c.lines {
				t.Errorf("the plan has %q, and the result says %q", have, broken.Lines())
			}
		})
	}
}

func TestAnApplicationThatBecomesUnreadyDuringTheRunIsAwaited(t *testing.T) {
	var broken BrokenApplications
	broken.leaveOut(surveyOfAddOns(t, false, nil), nil)
	later := surveyOfAddOns(t, false, map[string]plan.Observed{"shop": unreadyAddOn})

	broken.leaveOut(later, nil)

	if !slices.Contains(plannedAddOns(later), "shop") {
		t.Errorf("it is left out: %q", broken.Lines())
	}
}

func TestAnApplicationThatDoesNotRecoverWithItsNodeIsNamed(t *testing.T) {
	v := surveyOfAddOns(t, true, map[string]plan.Observed{"shop": unreadyAddOn, "storage": unreadyAddOn})
	var broken BrokenApplications
	broken.leaveOut(v, nil)
	layer := broken.tolerate(v, run.Func(func(context.Context, plan.Action, plan.Known) (plan.Observed, error) {
		return plan.Observed{}, errors.New("its image does not exist")
	}))

	for _, a := range plan.Make(v.Graph, v.Live).Having(plan.Wait) {
		if _, err := layer.Apply(t.Context(), a, v.Live); (err == nil) != (a.Step.Name == "shop") {
			t.Errorf("%s returns %v", a.Step.ID, err)
		}
	}
	if lines := broken.Lines(); len(lines) != 1 || !strings.Contains(lines[0], "its image does not exist") {
		t.Errorf("the result says %q", lines)
	}
}
