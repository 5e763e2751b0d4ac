package ui

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// The headings of the summary, in their order. The worst is next to the question.
const (
	toRestart = "to restart:"
	briefly   = "interrupts:"
	restarts  = "restarts:"
	moves     = "drains:"
	reboots   = "reboots:"
	stops     = "stops:"
	runs      = "runs:"
	changes   = "changes:"
	unknown   = "unknown:"
	grants    = "grants:"
	retains   = "retains:"
	separates = "separates:"
	replaces  = "replaces:"
	deletes   = "deletes:"
	loses     = "loses:"
)

// stake is one kind of harm, with all that it hits.
type stake struct {
	heading, what string
	names         []string
}

type stakes []stake

func (s *stakes) add(heading, what, name string) {
	i := slices.IndexFunc(*s, func(has stake) bool { return has.heading == heading && has.what == what })
	if i < 0 {
		i = len(*s)
		*s = append(*s, stake{heading: heading, what: what})
	}
	if at := &(*s)[i]; name != "" && !slices.Contains(at.names, name) {
		at.names = append(at.names, name)
	}
}

// under returns the texts for one heading.
func (s stakes) under(heading string) (parts []string) {
	for _, one := range s {
		if one.heading == heading {
			parts = append(parts, strings.TrimSpace(one.what+" "+strings.Join(one.names, ", ")))
		}
	}
	return parts
}

// harmOf returns the summary of a plan, and the details about what stops or is lost.
func harmOf(p plan.Plan) (lines []string) {
	all := stakesOf(p)
	for _, heading := range []string{briefly, restarts, moves, reboots, stops, runs, changes, unknown, replaces, deletes,
		loses} {
		if parts := all.under(heading); len(parts) > 0 {
			lines = append(lines, strings.TrimSuffix(heading, ":")+" "+strings.Join(parts, "; "))
		}
	}

	for _, a := range p.Actions {
		for _, line := range a.Detail.Having(plan.Harms).Texts() {
			lines = append(lines, a.Step.Name+": "+line)
		}
	}
	return lines
}

const allData = "all data on the disks of"

// stakesOf sums up what a plan disrupts, deletes and loses.
func stakesOf(p plan.Plan) (s stakes) {
	losing := p.Losing()
	for _, node := range losing {
		s.add(loses, "all data on "+p.LostDisks(node)+" of", node)
	}
	var others []plan.Action
	for _, a := range p.Actions {
		if a.Op != plan.Refuse && a.Op != plan.Unknown {
			s.effects(a)
		}
		switch {
		case a.Op == plan.Create, a.Op == plan.Update:
			s.disrupted(a)
		case a.Op != plan.Delete, deletesNothing(a):
			continue
		case !s.deleted(a):
			others = append(others, a)
		}
		s.lost(a)
	}
	for _, text := range deletedResources(others, p.Having(plan.Delete)) {
		s.add(deletes, text, "")
	}
	return s
}

func (s *stakes) disrupted(a plan.Action) {
	kind, node := a.Step.Kind, a.Step.Node
	switch {
	case a.Disruption == plan.None, a.Disruption == "", shownDisruption(a) != a.Disruption:
	case a.Disruption == plan.Brief && node != "":
		s.add(briefly, "for a few seconds, connections to", node)
	case a.Disruption == plan.Brief:
		s.add(briefly, "for a few seconds, connections through", string(kind)+" "+a.Step.Name)
	case a.Disruption == plan.Restart && node != "":
		s.add(restarts, "services on", node)
	case a.Disruption == plan.Restart && kind == blueprint.KindAddOn:
		s.add(restarts, "pods of", a.Step.Name)
	case a.Disruption == plan.Restart && kind == blueprint.KindManifests:
		s.add(restarts, "pods of", "Talos's manifests")
	case a.Disruption == plan.Restart && (kind == blueprint.KindKubernetes || kind == blueprint.KindForm):
		s.add(restarts, "Kubernetes components", "")
	case a.Disruption == plan.Restart:
		s.add(restarts, "", string(kind)+" "+a.Step.Name)
	case node != "": // a node that stays is drained only for a reboot
		s.add(reboots, "", node)
	case kind == blueprint.KindEtcdBootstrap:
		s.add(reboots, "control plane nodes", "")
	case a.Disruption == plan.Drain:
		s.add(moves, "the nodes that the step "+string(kind)+" names", "")
	default:
		s.add(reboots, "the nodes that the step "+string(kind)+" names", "")
	}
}

// deleted names nodes, add-ons and what has data. It reports false for the rest.
func (s *stakes) deleted(a plan.Action) bool {
	switch kind := a.Step.Kind; {
	case kind == blueprint.KindRemovedNode, kind == blueprint.KindServer:
		s.add(deletes, "", "node "+a.Step.Name)
	case kind == blueprint.KindMetalServer:
		s.add(deletes, "", "node "+a.Step.Name)
		s.add(loses, allData, a.Step.Name)
	case kind == blueprint.KindAddOn:
		s.add(deletes, "", "add-on "+a.Step.Name)
	case kind == blueprint.KindVolume:
		s.add(loses, "all data on the nodes' disks", a.Step.Name)
	case kind.Facts().Data != "":
		s.add(loses, "the data in", string(kind)+" "+a.Step.Name)
	default:
		return false
	}
	return true
}

// lost adds what the details of an action name as lost or deleted.
func (s *stakes) lost(a plan.Action) {
	for _, name := range a.Stranded {
		s.add(stops, "pods of", name)
	}
	for _, loss := range a.Losses {
		if !loss.Outage {
			s.add(headingOf(loss), loss.What, cmp.Or(strings.Join(loss.Nodes, ", "), a.Step.Name))
			continue
		}
		for _, name := range loss.Nodes {
			s.add(stops, loss.What, name)
		}
	}
	for _, l := range a.Detail {
		if l.Op == plan.ObjectRetained {
			s.add(retains, "the volume of", l.Object.String())
		} else if l.Op == plan.ObjectSeparated && a.Op != plan.Delete {
			s.add(separates, "its application from the data in", l.Object.String())
		}
	}
	if a.Op == plan.Delete {
		return // the summary names the whole add-on
	}
	deleted := a.Detail.Of(plan.ObjectDeleted)
	lines := folded(deleted)
	if len(lines) > mostDeleted {
		s.add(deletes, "", fmt.Sprintf("%d objects of %s", len(deleted), a.Step.Name))
		return
	}
	for _, l := range lines {
		if l.kinds != nil {
			s.add(deletes, "", fmt.Sprintf("%d objects of %s", len(l.kinds), a.Step.Name))
		} else {
			s.add(deletes, "", l.Object.String())
		}
	}
}

// mostDeleted is how many deleted objects of an add-on the summary names. The lines of its step name the others.
const mostDeleted = 20

// headingOf returns the heading for data that a step takes away.
func headingOf(loss plan.Loss) string {
	if loss.Replaced {
		return replaces
	}
	return loses
}

const harmless = "nothing reboots or restarts, and nothing is lost\n"

// stakes is the end of a plan. It says so if nothing is at stake, unless a step could not be read.
func (t *text) stakes(p plan.Plan) string {
	unread := len(p.Having(plan.Unknown)) > 0
	if p.Empty() || (!unread && len(p.Having(plan.Refuse)) > 0) {
		return ""
	}
	all := stakesOf(p)
	var b strings.Builder
	stale := p.Stale()
	if len(all)+len(stale) == 0 && !unread && !t.o.Partial && !p.Partial() {
		b.WriteString(harmless)
	}
	for _, line := range stale {
		b.WriteString(t.paint.yellow(t.wrap(toRestart+" "+line, len(briefly)+1)) + "\n")
	}
	for _, grant := range p.Grants() {
		all.add(grants, grant, "")
	}
	headings := []string{briefly, restarts, moves, reboots, stops, runs, changes, unknown, grants, retains,
		separates, replaces, deletes, loses}
	for _, heading := range headings {
		parts := all.under(heading)
		shade := t.paint.yellow
		if heading == replaces || heading == deletes || heading == loses {
			shade = t.paint.red
		}
		if len(parts) > 0 {
			b.WriteString(shade(t.wrap(pad(heading, len(briefly))+" "+strings.Join(parts, "; "), len(briefly)+1)) + "\n")
		}
	}
	return b.String()
}

func (t *text) Stakes(p plan.Plan) {
	text := t.stakes(p)
	t.result(text)
	t.mu.Lock()
	defer t.mu.Unlock()
	t.atStake, t.buried = text, 0
}

// outOfSight is the number of lines after which a small terminal no longer shows the stakes.
const outOfSight = 20

func (t *text) Recap() {
	t.mu.Lock()
	text, buried := t.atStake, t.buried
	t.atStake = ""
	t.mu.Unlock()
	if text != "" && text != harmless && buried >= outOfSight {
		t.print(t.err, text)
	}
}

// Stakes prints nothing: the plan's document has them.
func (*jsonPrinter) Stakes(plan.Plan) {}

// deletedRecords are the names of the DNS records that a plan deletes.
func deletedRecords(p plan.Plan) (names []string) {
	for _, a := range p.Having(plan.Delete) {
		if a.Step.Kind == blueprint.KindDNSRecord {
			names = append(names, a.Step.Name)
		}
	}
	return names
}
