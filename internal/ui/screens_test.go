package ui

import (
	"strings"
	"testing"

	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// onTerminal returns what a terminal of 80 columns shows.
func onTerminal(show func(Printer)) string {
	var out strings.Builder
	show(New(Options{Out: &out, Err: &out, Wrap: true, Width: 80, Environment: "shop"}))
	return out.String()
}

func TestEveryScreenFitsATerminal(t *testing.T) {
	const command = "`bastide node replace shop shop-web-1`"
	long := strings.Repeat("several words ", 8) + command + " and more"
	for name, show := range map[string]func(Printer){
		"result":    func(p Printer) { p.Result("any", "  wrote  shop/age.key  "+long, nil) },
		"status":    func(p Printer) { p.Status(Status{Estate: "shop", Healthy: true, Pending: []string{long}}) },
		"diagnosis": func(p Printer) { p.Diagnosis(Diagnosis{Estate: "shop", Sentence: long}) },
		"verdict":   func(p Printer) { p.Verdict(Verdict{Checks: []Check{{Name: "etcd", Detail: long}}}) },
		"table": func(p Printer) {
			p.Table(Table{Columns: []string{"name", "why"}, Rows: [][]string{{"shop-web-1", long}}})
		},
	} {
		screen := onTerminal(show)
		if widestLine(screen) > 80 || !strings.Contains(screen, command) {
			t.Errorf("%s is too wide, or breaks its command:\n%s", name, screen)
		}
	}
	if screen := onTerminal(func(p Printer) { p.Verbatim("graph", long, nil) }); screen != long+"\n" {
		t.Errorf("a text for programs has changed:\n%s", screen)
	}
}

func TestDeletionsAreNamedOrCountedInPlainWords(t *testing.T) {
	for want, kinds := range map[string][]blueprint.Kind{
		"DNS record x":  {blueprint.KindDNSRecord},
		"lb frontend x": {blueprint.KindLBFrontend},
		"node x; DNS record x; 1 gateway, 1 load balancer, 1 SSH key": {
			blueprint.KindServer, blueprint.KindPower, blueprint.KindAddress, blueprint.KindLoadBalancer,
			blueprint.KindLBAttachment, blueprint.KindGateway, blueprint.KindSSHKey, blueprint.KindDNSRecord,
		},
	} {
		var p plan.Plan
		for _, kind := range kinds {
			p.Actions = append(p.Actions, plan.Action{Step: step(kind, "x", "", nil), Op: plan.Delete})
		}
		if got := onTerminal(func(out Printer) { out.Stakes(p) }); got != "deletes:    "+want+"\n" {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestANewNodeIsOneRowAndCountsAsOne(t *testing.T) {
	entry := hiddenChange("ConfigMap", "scaleway-instances", "data.shop-web-4")
	image := changed("DaemonSet", "storage", "metadata.labels.a", "1", "2", 0)
	objects := plan.Change{Attribute: "objects", Have: "12, 1 to change", Want: "12"}
	for want, addOn := range map[string]plan.Action{
		"1 to create, 0 to update": updatedAddOn("storage", objects, entry),
		image.String():             updatedAddOn("storage", objects, entry, image),
		"1 to create, 1 to update": updatedAddOn("mine", objects, entry),
	} {
		addOn.Existing = blueprint.AddOn{Objects: 12, Differ: 1}
		p := plan.Plan{Estate: "shop", Actions: append(nodeSteps("shop-web-4", true), addOn)}
		if screen := onTerminal(func(out Printer) { out.Plan(p, nil) }); !strings.Contains(screen, want) {
			t.Errorf("%q is missing:\n%s", want, screen)
		}
	}
}

func TestTextAndMarkdownHaveOneTotal(t *testing.T) {
	p := plan.Plan{Estate: "shop", Actions: nodeSteps("shop-web-4", true)}
	var comment strings.Builder
	New(Options{Out: &comment, Err: &comment, Markdown: true}).Plan(p, nil)

	for _, want := range []string{": 1 to create, 0 to update", "| 1 | create |"} {
		if !strings.Contains(comment.String(), want) {
			t.Errorf("%q is missing:\n%s", want, comment.String())
		}
	}
}

func TestWarningsDoNotPushNotesOutOfMarkdown(t *testing.T) {
	p := plan.Plan{Estate: "shop", Actions: nodeSteps("shop-web-4", true), Notes: []string{"this file is old"}}
	for range 30 {
		p.Warnings = append(p.Warnings, strings.Repeat("warning ", 30))
	}

	var comment strings.Builder
	New(Options{Out: &comment, Err: &comment, Markdown: true}).Plan(p, nil)
	if !strings.Contains(comment.String(), p.Notes[0]) {
		t.Errorf("the note is missing:\n%s", comment.String())
	}
}

func TestOnlyAChangedCredentialOfThePodLooksLikeOne(t *testing.T) {
	settings := hiddenChange("Secret", "scaleway-maintain", "data.settings")
	files := hiddenChange("ConfigMap", "bastide-maintain", "data.files")
	key := hiddenChange("Secret", "scaleway-maintain", "data.SCW_SECRET_KEY")
	objects := plan.Change{Attribute: "objects", Have: "11, 2 to change", Want: "11"}

	for credentials, details := range []plan.Lines{{settings, files}, {key, settings, files}} {
		p := plan.Plan{Actions: []plan.Action{updatedAddOn("maintain", objects, details...)}}
		screen := onTerminal(func(out Printer) { out.Plan(p, nil) })
		if strings.Count(screen, "(secret)") != credentials || !strings.Contains(screen, "the new settings") {
			t.Errorf("with %d changed credentials:\n%s", credentials, screen)
		}
	}
}

func TestPasswordsAndKeysReadAtOnce(t *testing.T) {
	changed := func(kind blueprint.Kind, changes ...plan.Change) plan.Action {
		a := updated(kind, "app", plan.None, changes[0])
		a.Changes = changes
		a.Reason = "it changes"
		return a
	}
	inDatabase := plan.Change{Attribute: blueprint.PasswordInDatabase, Have: "1", Want: "2"}
	inSecret := plan.Change{Attribute: blueprint.PasswordInSecret, Have: "1", Want: "2"}
	for want, a := range map[string]plan.Action{
		"it changes, new password":                  changed(blueprint.KindPostgresUser, inDatabase, inSecret),
		"it changes|password in the secret: 1 -> 2": changed(blueprint.KindPostgresUser, inSecret),
		"it changes": changed(blueprint.KindRecipients, plan.Change{Attribute: "keys", Want: "ab12ab12ab12ab12"}),
		"is not a server admin, gets a generated password, has all privileges on the database app": created(blueprint.KindPostgresUser,
			"app", "", blueprint.PostgresUser{Database: 1, Secret: 1, Privileges: map[string]string{"app": "all"}}),
	} {
		why, lines := brief(a)
		if got := strings.Join(append([]string{why}, lines...), "|"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestListsAndSeveralReasonsBreakBetweenWords(t *testing.T) {
	long := strings.Repeat("word ", 20) + "end"
	list := onTerminal(func(p Printer) { p.Notice("a list:\n  - " + long) })
	if !strings.Contains(list, "word\n    word") {
		t.Errorf("an item does not continue below its first word:\n%s", list)
	}
	reasons := onTerminal(func(p Printer) { p.Error(outcome.Refuse("no", long+"\n"+long, "correct it"), "") })
	for line := range strings.Lines(reasons) {
		if len(line) > 81 {
			t.Errorf("this line is too long: %s", line)
		}
	}
}

func TestTheNodesOfAVerboseStatusKeepTheirColumns(t *testing.T) {
	node := NodeItem{Name: "staging-cp-1", Role: "control-plane", Address: "172.16.0.11", Power: "running", Stage: "running",
		Talos: "v1.14.1", Kube: "Ready", Kubelet: "v1.36.3", OK: true}
	screen := onTerminal(func(p Printer) {
		p.Status(Status{Verbose: true, Nodes: []NodeItem{node}, Backup: &Backup{Text: "no snapshot yet"}})
	})
	for _, want := range []string{"staging-cp-1  running  running  Ready\n", "172.16.0.11  v1.14.1  v1.36.3\n", "-  no snapshot yet"} {
		if !strings.Contains(screen, want) {
			t.Errorf("%q is missing:\n%s", want, screen)
		}
	}
}

func TestAPlanSaysOnceWhyStepsWereNotRead(t *testing.T) {
	unread := func(kind blueprint.Kind, name, why string) plan.Action {
		return plan.Action{Step: step(kind, name, "", nil), Op: plan.Unknown, Reason: "it could not be read: " + why}
	}
	p := plan.Plan{Actions: []plan.Action{unread(blueprint.KindEtcdMembers, "shop", "no door"), unread(blueprint.KindAddOn, "a", "cp-1: no door"),
		unread(blueprint.KindAddOn, "b", "cp-1: no door"), unread(blueprint.KindAddOn, "c", "no chart")}}
	screen := onTerminal(func(out Printer) { out.Plan(p, nil) })
	for _, want := range []string{"no door", "a, b", "for the same reason", "no chart", "4 could not be read"} {
		if strings.Count(screen, want) != 1 {
			t.Errorf("%q is not there once:\n%s", want, screen)
		}
	}
}
