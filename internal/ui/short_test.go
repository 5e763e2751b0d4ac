package ui

import (
	"fmt"
	"strings"
	"testing"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

func updated(kind blueprint.Kind, name string, harm plan.Disruption, c plan.Change, detail ...string) plan.Action {
	node := ""
	if kind.Facts().Group == "node" {
		node = name
	}
	return plan.Action{Step: step(kind, name, node, nil), Op: plan.Update, Disruption: harm, Reason: plan.Differs + c.Attribute,
		Changes: []plan.Change{c}, Detail: plan.Notes(detail...)}
}

func changed(kind, name, path, from, to string, effects plan.Effects) plan.Line {
	return plan.Line{Op: plan.ObjectChanged, Object: plan.Object{Kind: kind, Namespace: "web", Name: name},
		Field: plan.Field{Path: path, From: from, To: to}, Effects: effects}
}

// hiddenChange is that of a masked value in kube-system.
func hiddenChange(kind, name, path string) plan.Line {
	l := changed(kind, name, path, `"******"`, `"******"`, 0)
	l.Object.Namespace = "kube-system"
	return l
}

func updatedAddOn(name string, objects plan.Change, lines ...plan.Line) plan.Action {
	a := updated(blueprint.KindAddOn, name, plan.None, objects)
	a.Detail = lines
	return a
}

func nodeSteps(name string, withDisk bool) []plan.Action {
	all := []plan.Action{
		created(blueprint.KindServer, name, name, blueprint.Server{Zone: "fr-par-1", Type: "PLAY2-NANO", Volumes: []string{"volume/" + name}}),
		created(blueprint.KindPower, name, name, blueprint.Power{State: "running"}),
	}
	if withDisk {
		all = append(all, created(blueprint.KindVolume, name, name, blueprint.Volume{Zone: "fr-par-1", Size: 20e9}))
	}
	return all
}

// busyPlan has one of everything that a running estate meets.
func busyPlan() plan.Plan {
	old := strings.Repeat("ab12", 16)
	now := strings.Repeat("cd34", 16)
	p := plan.Plan{Estate: "shop", Notes: []string{plan.PrivateTraffic, "servers that change stop one at a time"},
		Actions: append(nodeSteps("shop-web-4", true), nodeSteps("shop-cp-2", false)...)}
	for i, node := range []string{"shop-web-1", "shop-web-2"} {
		p.Actions = append(p.Actions, updated(blueprint.KindMachine, node, plan.Restart,
			plan.Change{Attribute: "configuration", Have: fmt.Sprint("sha256:", i, old[:23]), Want: fmt.Sprint("sha256:", i, now[:23])},
			fmt.Sprintf("@@ -%d,3 +%[1]d,3 @@", i), "-    image: installer/"+old+":v1.13.5", "+    image: installer/"+now+":v1.13.5", "@@ -9 +9 @@",
			"+    a: b"))
		for line := range p.Actions[len(p.Actions)-1].Detail {
			p.Actions[len(p.Actions)-1].Detail[line].Op = plan.Diff
		}
	}
	resized := plan.Change{Attribute: "type", Have: "PLAY2-NANO", Want: "PLAY2-MICRO"}
	gone := blueprint.RemovedNode{Node: "shop-db-1", Parts: []blueprint.RemovedPart{{Kind: blueprint.KindVolume}}}
	losing := updated(blueprint.KindServer, "shop-web-1", plan.Reboot, resized,
		"lost: the data in emptyDir volumes of shop/web-1 (cache)", "lost: a new kind of thing")
	losing.Losses = []plan.Loss{{What: "emptyDir volumes on"}, {What: "a new kind of", Nodes: []string{"thing"}}}
	web := updated(blueprint.KindAddOn, "web", plan.Restart, plan.Change{Attribute: "objects", Have: "12, 1 to change", Want: "12"})
	web.Existing = blueprint.AddOn{Objects: 12, Differ: 1}
	const image = `"registry.example.org/acme-production/customer-portal-backend:`
	web.Detail = plan.Lines{
		changed("ConfigMap", "a", "data.b", `"{\"size\":\"1\"}"`, `"{\"size\":\"2\"}"`, 0),
		changed("ConfigMap", "a", "data.c", "", `"one\ntwo\n"`, 0),
		changed("Deployment", "web", "spec.template.spec.containers[0].image", image+`1.4.2"`, image+`1.4.3"`, plan.Restarts),
		changed("Deployment", "web", "spec.replicas", "4", "1", plan.Stops),
		changed("Database", "main", "spec.imageName", `"******"`, `"******"`, plan.ByOperator),
		{Op: plan.HookRuns, Object: plan.Object{Kind: "Job", Namespace: "web", Name: "migrate"}, Related: "pre-upgrade", Effects: plan.Runs},
		{Op: plan.ObjectDeleted, Object: plan.Object{Kind: "Service", Namespace: "web", Name: "old"}},
	}
	p.Actions = append(p.Actions,
		losing,
		updated(blueprint.KindServer, "shop-web-2", plan.Reboot, resized),
		updated(blueprint.KindKubernetesNodes, "shop", plan.None, plan.Change{Attribute: "ready", Have: "shop-cp-1", Want: "shop-cp-1 shop-web-4"}),
		updated(blueprint.KindLBBackend, "shop-api", plan.Brief, plan.Change{Attribute: "servers", Have: "172.16.0.4", Want: "172.16.0.4 172.16.0.5"}),
		web,
		plan.Action{Step: step(blueprint.KindRemovedNode, "shop-db-1", "shop-db-1", gone), Op: plan.Delete, Disruption: plan.Drain,
			Reason: "it is not in the file any more", Detail: plan.Notes("deleted with all its data: shop-db-1 (20GB)")})
	return p
}

func TestShortPlan(t *testing.T) {
	golden(t, "plan_busy", []string{"text", "terminal", "verbose"}, func(p Printer, _ *clock) { p.Plan(busyPlan(), nil) })
}

// Every kind of step keeps its name if it is deleted, refused or disrupts something, also beside steps that are folded.
func TestNothingSeriousIsFolded(t *testing.T) {
	for _, facts := range blueprint.Kinds() {
		for _, a := range []plan.Action{{Op: plan.Delete}, {Op: plan.Refuse}, {Op: plan.Unknown}, {Op: plan.Update, Disruption: plan.Reboot},
			{Op: plan.Create, Disruption: plan.Reboot, Reason: plan.Absent}} {
			for _, node := range []string{"", "shop-web-4"} {
				a.Step = step(facts.Kind, "serious", node, nil)
				p := firstPlan()
				p.Actions = append(append(p.Actions, nodeSteps("shop-web-4", true)...), a)
				var out strings.Builder
				New(Options{Out: &out, Err: &out}).Plan(p, nil)
				if want := a.Op.Mark() + " " + string(facts.Kind) + " serious"; !strings.Contains(strings.Join(strings.Fields(out.String()), " "), want) ||
					strings.Contains(out.String(), "nothing reboots") {
					t.Fatalf("%q is missing, or harmless:\n%s", want, &out)
				}
			}
		}
	}
}

func TestLinesBreakBetweenWordsButNotInCommands(t *testing.T) {
	for line, want := range map[string]string{
		"one two three four five six seven":           "one two three four\n  five six seven",
		"to go on run `bastide up envs/x --yes` now":  "to go on run\n  `bastide up envs/x --yes`\n  now",
		"to go on, run: scw iam ssh-key delete 4390":  "to go on, run:\n  scw iam ssh-key delete 4390",
		"  scw iam ssh-key delete 4390 a=b":           "  scw iam ssh-key delete 4390 a=b",
		"run scw lb ip delete 4390 if it is unused":   "run\n  scw lb ip delete 4390\n  if it is unused",
		"  bastide up staging # see the plan, and go": "  bastide up staging # see the plan, and go",
		"so: git commit -m 'one, and two' then":       "so:\n  git commit -m 'one, and two'\n  then",
		"bastide: bastide has a sentence for you":     "bastide: bastide has\n  a sentence for you",
	} {
		if got := breakLine(line, 20, 2); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestASecretIsMaskedBeforeItsLineBreaks(t *testing.T) {
	var out strings.Builder
	p := New(Options{Out: &out, Err: &out, Wrap: true, Width: 30})
	p.Redact("correct horse battery staple")
	p.Notice("it says correct horse battery staple")
	if strings.Contains(out.String(), "horse") {
		t.Error(out.String())
	}
}

func TestStakesAreRepeatedOnlyIfTheyAreOutOfSight(t *testing.T) {
	for notices, want := range map[int]int{0: 1, 3: 1, outOfSight: 2} {
		var out strings.Builder
		p := New(Options{Out: &out, Err: &out})
		p.Plan(busyPlan(), nil)
		for range notices {
			p.Warn("the quota may be too small")
		}
		p.Recap()
		if strings.Count(out.String(), "\nreboots: ") != want {
			t.Errorf("after %d warnings:\n%s", notices, &out)
		}
	}
}

// The plan of restore can be harmless while the restore deletes data.
func TestAPartialPlanDoesNotReassure(t *testing.T) {
	var out strings.Builder
	New(Options{Out: &out, Err: &out, Partial: true}).Plan(firstPlan(), nil)
	if strings.Contains(out.String(), "nothing is lost") {
		t.Error(out.String())
	}
}

func TestAnUnclearAnswerIsAskedAgain(t *testing.T) {
	for answers, want := range map[string]bool{"y\nyes\n": true, "y\nno\n": false, "y\n": false, "n\nyes\n": false, "\nyes\n": false,
		"y\ny\ny\nyes\n": false} {
		var said strings.Builder
		got, _ := confirm(strings.NewReader(answers), &said, "Apply?")
		if got != want || strings.Contains(said.String(), "whole word") != (answers[0] == 'y') {
			t.Errorf("%q: %v after %q", answers, got, &said)
		}
	}
}

func TestMarkdownOfAPlanThatCannotBeApplied(t *testing.T) {
	var out strings.Builder
	p := busyPlan()
	p.Problems = []plan.Problem{{Blocks: true, What: "the add-on backup has no API key"}}
	New(Options{Out: &out, Err: &out, Markdown: true}).Plan(p, nil)
	top, _, _ := strings.Cut(out.String(), "| steps")
	if !strings.Contains(top, "cannot be applied") || !strings.Contains(top, "has no API key") {
		t.Errorf("its beginning does not say so:\n%s", top)
	}
	for _, text := range []string{p.ID(), "--approved", "sha256:", plan.PrivateTraffic} {
		if strings.Contains(out.String(), text) {
			t.Errorf("it has %q:\n%s", text, &out)
		}
	}
}
