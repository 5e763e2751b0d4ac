package ui

import (
	"fmt"
	"strings"
	"testing"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

func numbered(n int, format string) (out []string) {
	for i := range n {
		out = append(out, fmt.Sprintf(format, i))
	}
	return out
}

// planSays checks the output of a plan for some texts. One that begins with ! must not be there.
func planSays(t *testing.T, o Options, p plan.Plan, texts ...string) {
	t.Helper()
	var out strings.Builder
	o.Out, o.Err = &out, &out
	New(o).Plan(p, nil)
	for _, text := range texts {
		if text, absent := strings.CutPrefix(text, "!"); strings.Contains(out.String(), text) == absent {
			t.Errorf("%q, absent %v:\n%s", text, absent, &out)
		}
	}
}

func removal(name string, harm plan.Disruption, detail ...string) plan.Action {
	return plan.Action{Step: step(blueprint.KindAddOn, name, "", nil), Op: plan.Delete, Disruption: harm, Reason: "it is not in the file any more",
		Detail: detail}
}

func TestObjectsWithTheSameChangeAreCounted(t *testing.T) {
	detail := numbered(21, "CustomResourceDefinition kind%d.example.org: stays, because deleting it deletes data")
	detail = append(detail, "Namespace web: stays, because deleting it deletes data", "Ingress web/a: is deleted")
	for _, kind := range []string{"Deployment", "NetworkPolicy", "Secret", "Gateway", "Service.serving.knative.dev"} {
		detail = append(detail, numbered(5, kind+" web/n%d: is deleted")...)
	}
	update := updated(blueprint.KindAddOn, "web", plan.Restart, plan.Change{Attribute: "objects to delete", Have: "48", Want: "0"}, detail...)
	for _, a := range []plan.Action{removal("web", plan.Restart, detail...), update} {
		p := plan.Plan{Estate: "shop", Actions: []plan.Action{a}}
		for _, o := range []Options{{}, {Markdown: true}} {
			planSays(t, o, p, "21 CustomResourceDefinitions stay", "11 objects are deleted: 1 Ingress, 5 Deployments, 5 NetworkPolicies",
				"Namespace web: stays",
				"Secret web/n4: is deleted", "Gateway web/n4: is deleted", "Service.serving.knative.dev web/n4: is deleted", "deleted",
				"!kind7", "!Deployment web/n1", "!restart")
		}
		planSays(t, Options{}, p, "\ndeletes: ")
		planSays(t, Options{Verbose: true}, p, append([]string{"!restart"}, detail...)...)
		planSays(t, Options{JSON: true}, p, append([]string{`"disruption":"restart"`}, detail...)...)
	}
	update.Detail = append(update.Detail, "Deployment web/web spec.template.spec.containers[0].image: a -> b")
	planSays(t, Options{}, plan.Plan{Actions: []plan.Action{update}}, "restarts:")
}

func TestARenamedAddOnNeitherCreatesNorDeletes(t *testing.T) {
	renamed := updated(blueprint.KindAddOn, "site", plan.None, plan.Change{Attribute: "objects", Have: "0", Want: "4"},
		numbered(4, "ConfigMap web/n%d: exists, and becomes part of the add-on")...)
	p := plan.Plan{Estate: "shop", Actions: []plan.Action{renamed, removal("apps", plan.None)}}
	planSays(t, Options{}, p, "takes over 4 objects", "no object is deleted", "nothing is lost", "!new", "!deletes:")
	p.Actions[0].Changes[0].Want = "5"
	planSays(t, Options{}, p, "1 object is new")
}

func TestAPlanThatUpWouldRefuseIsNotUpToDate(t *testing.T) {
	p := plan.Plan{Estate: "shop", Problems: []plan.Problem{{Blocks: true, What: "the secret PIN is not set"}}}
	planSays(t, Options{}, p, "up would refuse", "!nothing to do", "!up to date")
	p.Problems[0].Local = true
	planSays(t, Options{}, p, "nothing to do")
}
