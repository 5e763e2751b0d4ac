package ui

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"bastide/internal/outcome/words"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/price"
)

// grouped groups actions by heading. Within a group, they keep their order.
func grouped(actions []plan.Action) (names []string, groups map[string][]plan.Action) {
	groups = map[string][]plan.Action{}
	for _, a := range actions {
		if a.Op == plan.Keep {
			continue
		}
		g := a.Step.Group()
		if _, ok := groups[g]; !ok {
			at := len(names)
			for at > 0 && blueprint.GroupPlace(names[at-1]) > blueprint.GroupPlace(g) {
				at--
			}
			names = append(names[:at], append([]string{g}, names[at:]...)...)
		}
		groups[g] = append(groups[g], a)
	}
	return names, groups
}

// possible hides changes that up would not make because another step is refused. If nodes could not
// be read, it hides nothing, because up may repair the access first.
func possible(p plan.Plan) (actions []plan.Action, hidden int) {
	if len(p.Having(plan.Refuse)) == 0 || len(p.Having(plan.Unknown)) > 0 {
		return p.Actions, 0
	}
	for _, a := range p.Actions {
		switch a.Op {
		case plan.Create, plan.Update, plan.Delete:
			hidden++
		default:
			actions = append(actions, a)
		}
	}
	return actions, hidden
}

func (t *text) Plan(p plan.Plan, bill *price.Bill) {
	t.lastPlan.Store(new(p))
	if len(p.Explained) > 0 && !t.o.Verbose {
		if p = withoutExplained(p); p.Empty() {
			t.result(t.wrap(placeOf(p)+t.simulatedMark(), 2) + "\n")
			return
		}
	}

	t.plan(p, bill)
	if p.Upgrade != nil {
		upgrade := *p.Upgrade
		upgrade.Place = blueprint.Place{}
		upgrade.HeldWarnings = p.HeldWarnings
		t.result("\n" + t.paint.bold("pending upgrade, which up does not apply") + "\n")
		t.plan(upgrade, nil)
	}
}

func (t *text) plan(p plan.Plan, bill *price.Bill) {
	if t.leavesOut(p) {
		if warnings := t.heldWarnings(p); warnings != "" {
			t.result(warnings)
		}
		return
	}
	var b strings.Builder
	say := func(line string) { b.WriteString(t.wrap(line, 2) + "\n") }
	if p.Place.Project != "" {
		say(placeOf(p) + t.simulatedMark() + "\n")
	}
	actions, hidden := possible(p)
	n := total(p)
	if t.o.Verbose {
		names, groups := grouped(mergeSame(actions))
		for _, g := range names {
			b.WriteString(t.paint.bold(g) + "\n" + t.actions(groups[g]) + "\n")
		}
	} else if lines := shorten(actions); len(lines) > 0 {
		b.WriteString(t.shortPlan(lines) + "\n")
	}
	if len(p.Strays) > 0 {
		b.WriteString(t.paint.bold("not in the file, left alone") + "\n")
		var rows [][]string
		for _, s := range p.Strays {
			rows = append(rows, []string{string(s.Kind), s.Name, s.CloudID, s.Why})
		}
		b.WriteString(t.wrap(columns(rows, "  "), 4) + "\n")
	}
	b.WriteString(t.pending(p.Pending))
	b.WriteString(t.uncompared(p))
	for _, change := range p.ExtraTexts() {
		say("note: " + change)
	}
	b.WriteString(t.heldWarnings(p))
	if p.Empty() {
		say(nothingToDo(p, words.Count(n.Keep, "step")))
	} else {
		for _, note := range t.shownNotes(p) {
			say("note: " + note)
		}
		if hidden > 0 {
			say(fmt.Sprintf("%s refused, so up applies none of the other changes (%d)",
				words.Plural(n.Refuse, "step is", "steps are"), hidden))
		}
		if steps := count(p); t.o.Verbose && steps != n {
			say(fmt.Sprintf("these are %s, and the total counts the parts of a node or a resource as one",
				words.Count(steps.Create+steps.Update+steps.Delete, "step")))
		}
		say(t.paint.bold(lastLine(p, n)))
	}
	if bill != nil {
		b.WriteString(t.wrap(footer(*bill), 2))
	}
	t.result(b.String())
	t.Stakes(p)
}

func (t *text) shownNotes(p plan.Plan) []string {
	if t.o.Verbose {
		return p.Notes
	}
	return slices.DeleteFunc(slices.Clone(p.Notes), constant)
}

// heldWarnings returns the warnings from the cluster, unless the user has got them as notices.
func (t *text) heldWarnings(p plan.Plan) string {
	if !p.HeldWarnings {
		return ""
	}
	return t.warningLines(p.LiveWarnings)
}

func (t *text) warningLines(warnings []string) string {
	var b strings.Builder
	for _, warning := range warnings {
		b.WriteString(t.wrap(t.paint.yellow("warning: ")+strings.TrimPrefix(warning, "warning: "), 2) + "\n")
	}
	return b.String()
}

// lastLine sums up a plan that changes something.
func lastLine(p plan.Plan, n PlanSummary) string {
	if !p.Replaces || n.Refuse+n.Unknown > 0 {
		return n.String()
	}
	nodes := words.Plural(n.Delete, "node to replace: it is", "nodes to replace: they are")
	return nodes + " deleted first, and then created again"
}

// placeOf returns the first line of a plan.
func placeOf(p plan.Plan) string {
	project := p.Place.Project
	if p.ProjectName != "" {
		project = fmt.Sprintf("%q (%s)", p.ProjectName, project)
	}
	return fmt.Sprintf("%s: project %s, region %s, zone %s", p.Estate, project, p.Place.Region, p.Place.Zone)
}

// withoutExplained returns what a plan does besides the steps that its command describes. Leftovers can wait for the
// next plan.
func withoutExplained(p plan.Plan) plan.Plan {
	p.Strays = nil
	p.Actions = slices.DeleteFunc(slices.Clone(p.Actions), func(a plan.Action) bool {
		return (a.Op == plan.Create || a.Op == plan.Update || a.Op == plan.Wait) && slices.Contains(p.Explained, a.Step.ID)
	})
	return p
}

// nothingToDo is the last line of an empty plan.
func nothingToDo(p plan.Plan, steps string) string {
	switch {
	case len(obstaclesOf(p)) > 0:
		return p.Estate + ": no step changes, but up would refuse to run"
	case p.NeedsConsent():
		return p.Estate + ": " + onlyExtras(p)
	case p.Held:
		return p.Estate + " differs from the file only in held add-ons, so up has nothing to do"
	case p.Partial():
		return fmt.Sprintf("%s: %s (%s)", p.Estate, noVisibleChange, steps)
	case len(p.Extras) > 0:
		return p.Estate + ": " + onlyBookkeeping
	case p.Upgrade != nil:
		return p.Estate + ": up has nothing to do"
	}
	return fmt.Sprintf("%s is up to date (%s), nothing to do", p.Estate, steps)
}

const onlyBookkeeping = "only bookkeeping, which needs no confirmation"

// onlyExtras sums up a plan in which no step changes, but something else does.
func onlyExtras(p plan.Plan) string {
	return words.Count(len(p.ExtraTexts()), "change") + " as noted, and none to nodes or add-ons"
}

// constant says that a note is in every plan of its kind of estate.
func constant(note string) bool { return note == plan.PrivateTraffic }

// pending lists what the user still has to do.
func (t *text) pending(lines []string) string {
	if len(lines) == 0 {
		return ""
	}
	return t.paint.bold("action required") + t.wrap("\n  "+strings.Join(lines, "\n  "), 4) + "\n\n"
}

// actions prints a line for each action, with its details below.
func (t *text) actions(actions []plan.Action) string {
	var rows [][]string
	for _, a := range actions {
		rows = append(rows, []string{t.mark(a.Op) + " " + string(a.Step.Kind), a.Step.Name, disruption(a), reason(a)})
	}
	var b strings.Builder
	for i, line := range strings.SplitAfter(columns(rows, "  "), "\n") {
		if i == len(actions) {
			break
		}
		b.WriteString(t.shade(actions[i].Op, t.wrap(strings.TrimSuffix(line, "\n"), 6)) + "\n")
		for _, d := range details(actions[i]) {
			b.WriteString(t.paint.faint(t.wrap("    "+d, 6)) + "\n")
		}
	}
	return b.String()
}

const notDone = "not done"

// disruption is also printed if there is none, so that nobody has to guess.
func disruption(a plan.Action) string {
	switch {
	case a.Op == plan.Refuse, a.Op == plan.Unknown:
		return notDone
	case shownDisruption(a) == plan.None:
		return "no disruption"
	}
	return string(shownDisruption(a))
}

// reason says why a step changes. For a new resource it adds its values, except its name and
// references to other steps.
func reason(a plan.Action) string {
	if deletesNothing(a) {
		return a.Reason + "; no object is deleted"
	}
	if a.Op != plan.Create {
		return a.Reason
	}
	var values []string
	for _, c := range a.Changes {
		if c.Unknown == "" && c.Want != "" && c.Want != a.Step.Name && !reference(c.Want) {
			values = append(values, c.Attribute+" "+cut(c.Want, 60))
		}
	}
	if len(values) == 0 {
		return a.Reason
	}
	return a.Reason + "; " + strings.Join(values, ", ")
}

// details are all lines below an action, in their long form.
func details(a plan.Action) []string { return append(changeLines(a), a.Detail.Texts()...) }

// changeLines lists the old and new values of a change, and values that are not known yet.
func changeLines(a plan.Action) (lines []string) {
	for _, c := range a.Changes {
		switch {
		case c.Unknown != "":
			lines = append(lines, fmt.Sprintf("%s (known after %s: %s)", c.Attribute, knownAfter(a.Step), c.Unknown))
		case a.Op != plan.Create && strings.Contains(c.Have, listed) && strings.Contains(c.Want, listed):
			lines = append(lines, c.Attribute+":")
			lines = append(lines, partsOf(strings.Split(c.Have, listed), strings.Split(c.Want, listed))...)
		case a.Op != plan.Create:
			lines = append(lines, fmt.Sprintf("%s: %s -> %s", c.Attribute, cmp.Or(c.Have, "none"), cmp.Or(c.Want, "none")))
		}
	}
	return lines
}

// listed separates the parts of a long value, such as the rules of a firewall.
const listed = "; "

// partsOf lists what a long value loses and gets.
func partsOf(have, want []string) (lines []string) {
	for _, v := range have {
		if !slices.Contains(want, v) {
			lines = append(lines, "- "+v)
		}
	}
	for _, v := range want {
		if !slices.Contains(have, v) {
			lines = append(lines, "+ "+v)
		}
	}
	return lines
}

// knownAfter says when an unknown value becomes known.
func knownAfter(s blueprint.Step) string {
	if s.Kind == blueprint.KindMachine {
		return "the cloud resources exist"
	}
	return "it exists"
}

// reference reports whether a value consists of step IDs, which do not help the reader.
func reference(v string) bool {
	for _, word := range strings.Fields(v) {
		kind, _, ok := strings.Cut(word, "/")
		if !ok || blueprint.Kind(kind).Facts().Group == "" {
			return false
		}
	}
	return true
}

func (t *text) mark(op plan.Op) string {
	if op == plan.Wait && t.o.ASCII {
		return "."
	}
	return op.Mark()
}

func (t *text) shade(op plan.Op, s string) string {
	switch op {
	case plan.Create:
		return t.paint.green(s)
	case plan.Update, plan.Wait:
		return t.paint.yellow(s)
	case plan.Refuse, plan.Unknown, plan.Delete:
		return t.paint.red(s)
	}
	return s
}

type PlanSummary struct {
	Create  int `json:"create"`
	Update  int `json:"update"`
	Wait    int `json:"wait"`
	Delete  int `json:"delete"`
	Refuse  int `json:"refuse"`
	Unknown int `json:"unknown"`
	Keep    int `json:"keep"`
	Strays  int `json:"strays"`

	NotCompared int `json:"notCompared,omitempty"` // steps without a change that a reader can see
}

func count(p plan.Plan) PlanSummary {
	n := map[plan.Op]int{}
	for _, a := range p.Actions {
		n[a.Shown()]++
	}
	return PlanSummary{Create: n[plan.Create], Update: n[plan.Update], Wait: n[plan.Wait], Delete: n[plan.Delete],
		Refuse: n[plan.Refuse], Unknown: n[plan.Unknown], Keep: n[plan.Keep], Strays: len(p.Strays),
		NotCompared: n[plan.NotCompared]}
}

// String is the last line of a plan. It leaves out rare operations that do not occur.
func (n PlanSummary) String() string {
	some := func(count int, what string) string {
		if count == 0 {
			return ""
		}
		return fmt.Sprintf("%d %s", count, what)
	}
	return join(fmt.Sprintf("%d to create, %d to update", n.Create, n.Update), some(n.Delete, "to delete"), some(n.Wait, "to wait for"),
		some(n.Refuse, "refused"), some(n.Unknown, "could not be read"), fmt.Sprintf("%d up to date", n.Keep),
		some(n.NotCompared, "not compared"), some(n.Strays, "not in the file"))
}
