package ui

import (
	"bytes"
	"encoding/json"
	"io"
	"strconv"
	"strings"
	"testing"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// addObjects adds lines about n objects, as the observer of add-ons does. Their number replaces # in format.
func addObjects(o *plan.Observed, n int, op plan.LineOp, kind, format string) {
	for i := range n {
		object := plan.Object{Kind: kind, Name: strings.ReplaceAll(format, "#", strconv.Itoa(i))}
		o.Detail.Add(plan.Line{Op: op, Object: object, Why: "deleting it deletes data"})
	}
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

func removal(name string, harm plan.Disruption, detail ...plan.Line) plan.Action {
	return plan.Action{Step: step(blueprint.KindAddOn, name, "", nil), Op: plan.Delete, Disruption: harm, Reason: "it is not in the file any more",
		Detail: detail}
}

func TestObjectsWithTheSameChangeAreCounted(t *testing.T) {
	var o plan.Observed
	addObjects(&o, 21, plan.ObjectStays, "CustomResourceDefinition", "kind#.example.org")
	addObjects(&o, 1, plan.ObjectStays, "Namespace", "web")
	addObjects(&o, 1, plan.ObjectDeleted, "Ingress", "web/a")
	for _, kind := range []string{"Deployment", "NetworkPolicy", "Secret", "Gateway", "Service.serving.knative.dev"} {
		addObjects(&o, 5, plan.ObjectDeleted, kind, "web/n#")
	}
	detail := o.Detail.Texts()
	update := updated(blueprint.KindAddOn, "web", plan.Restart, plan.Change{Attribute: "objects to delete", Have: "48", Want: "0"})
	update.Detail = o.Detail
	update.Existing = blueprint.AddOn{Old: 48}
	for _, a := range []plan.Action{removal("web", plan.Restart, o.Detail...), update} {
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
	o.Detail.Add(changed("Deployment", "web", "spec.template.spec.containers[0].image", "a", "b", plan.Restarts))
	update.Detail = o.Detail
	planSays(t, Options{}, plan.Plan{Actions: []plan.Action{update}}, "restarts:")
}

func TestTheSummaryCountsManySecrets(t *testing.T) {
	var o plan.Observed
	addObjects(&o, mostDeleted+1, plan.ObjectDeleted, "Secret", "web/n#")
	update := updated(blueprint.KindAddOn, "web", plan.Restart, plan.Change{Attribute: "objects to delete", Have: "21", Want: "0"})
	update.Detail = o.Detail
	planSays(t, Options{}, plan.Plan{Actions: []plan.Action{update}}, "Secret web/n20: is deleted", "21 objects of web\n")
}

func TestThePageOfAPlanCallsARemovalARemoval(t *testing.T) {
	var o plan.Observed
	addObjects(&o, 1, plan.ObjectDeleted, "Service", "web/old")
	a := removal("web", plan.Restart, o.Detail...)
	var recorded bytes.Buffer
	_, page := Record(Options{Out: io.Discard, Err: io.Discard}, &recorded)
	page.Plan(plan.Plan{Actions: []plan.Action{a}}, nil)
	var d PlanDocument
	if err := json.Unmarshal(recorded.Bytes(), &d); err != nil || d.Rows()[0].Disruption != "removal" {
		t.Errorf("%v: %s", err, &recorded)
	}
}

func TestARenamedAddOnNeitherCreatesNorDeletes(t *testing.T) {
	var o plan.Observed
	addObjects(&o, 4, plan.ObjectTakenOver, "ConfigMap", "web/n#")
	renamed := updated(blueprint.KindAddOn, "site", plan.None, plan.Change{Attribute: "objects", Have: "0", Want: "4"})
	renamed.Detail = o.Detail
	p := plan.Plan{Estate: "shop", Actions: []plan.Action{renamed, removal("apps", plan.None)}}
	planSays(t, Options{}, p, "takes over 4 objects", "no object is deleted", "nothing is lost", "!new", "!deletes:")
	p.Actions[0].Changes[0].Want = "5"
	planSays(t, Options{}, p, "adds 1 object")
}

func TestAPlanThatUpWouldRefuseIsNotUpToDate(t *testing.T) {
	p := plan.Plan{Estate: "shop", Problems: []plan.Problem{{Blocks: true, What: "the secret PIN is not set"}}}
	planSays(t, Options{}, p, "up would refuse", "!nothing to do", "!up to date")
	p.Problems[0].Local = true
	planSays(t, Options{}, p, "nothing to do")
}

func TestOnlyHarmlessChangesGetTheAssurance(t *testing.T) {
	addOn := func(op plan.Op, l plan.Line) plan.Plan {
		return plan.Plan{Actions: []plan.Action{{Step: step(blueprint.KindAddOn, "web", "", nil), Op: op, Disruption: plan.None,
			Detail: plan.Lines{l}}}}
	}
	planSays(t, Options{}, addOn(plan.Update, changed("Deployment", "a", "metadata.labels.a", "", `"b"`, 0)), harmless)
	planSays(t, Options{}, addOn(plan.Wait, plan.Line{Op: plan.NotYetRead, Effects: plan.Unforeseen}), "!"+harmless, "unknown:")
	for effect := plan.Restarts; effect <= plan.Unforeseen; effect <<= 1 {
		p := addOn(plan.Update, changed("Thing", "a", "spec.a", "2", "1", effect))
		planSays(t, Options{}, p, "!"+harmless)
		planSays(t, Options{JSON: true}, p, `"harm":[`)
	}
}

func TestATenantThatLeavesTakesOneLine(t *testing.T) {
	a := updated(blueprint.KindAddOn, "tenants", plan.None, plan.Change{Attribute: "objects to delete", Have: "1", Want: "0"})
	a.Detail = plan.Lines{changed("ValidatingAdmissionPolicy", "a", "spec.validations[0].expression", `"******"`, `"******"`, 0)}
	planSays(t, Options{}, plan.Plan{Actions: []plan.Action{a}}, "expression changes")
	a.Detail.Add(plan.Line{Op: plan.ObjectStays, Object: plan.Object{Kind: "Namespace", Name: "globex"}})
	planSays(t, Options{}, plan.Plan{Actions: []plan.Action{a}}, "tenant globex is removed", "!expression")
	planSays(t, Options{Verbose: true}, plan.Plan{Actions: []plan.Action{a}}, "expression")
}
