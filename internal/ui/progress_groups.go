package ui

import (
	"slices"
	"time"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// stepGroup contains the steps that the short plan shows as one item, such as those of a new node.
type stepGroup struct {
	name    string
	left    []string // IDs of the steps that are not done
	done    int
	started bool
	since   time.Time
	broken  bool // a step failed or was skipped
	hidden  bool // the short plan leaves it out, so it is shown only if it is slow or fails
}

// stepGroups divides the steps of a run into groups. The zero value puts each step into its own group.
type stepGroups struct {
	all    []*stepGroup // without the hidden ones
	byStep map[string]*stepGroup
	needs  map[string][]string
}

// groupSteps groups the actions that change something, as the short plan does.
func groupSteps(actions []plan.Action) stepGroups {
	groups := stepGroups{byStep: map[string]*stepGroup{}, needs: map[string][]string{}}
	byName := map[string]*stepGroup{}

	headings, sections := grouped(actions)
	for _, heading := range headings {
		_, isNewNode := newNode(sections[heading])
		for _, a := range sections[heading] {
			name := "node/" + a.Step.Node
			if !isNewNode {
				name = itemName(wholeOf(a, actions))
			}
			if byName[name] == nil {
				byName[name] = &stepGroup{name: name, hidden: leftOutOfPlan(a, actions)}
				groups.all = append(groups.all, byName[name])
			}

			byName[name].left = append(byName[name].left, a.Step.ID)
			groups.byStep[a.Step.ID] = byName[name]
			groups.needs[a.Step.ID] = a.Step.Needs
		}
	}

	groups.all = slices.DeleteFunc(groups.all, func(g *stepGroup) bool { return g.hidden })
	return groups
}

// itemName returns the kind and name that the short plan gives an action.
func itemName(a plan.Action) string {
	l := lineOf(a)
	return blueprint.ID(blueprint.Kind(l.kind), l.names[0])
}

// wholeOf returns the action whose line in the short plan covers a part, or else the part itself.
func wholeOf(part plan.Action, actions []plan.Action) plan.Action {
	if !canBePart(part) {
		return part
	}

	whole := part
	for _, a := range actions {
		if !onlyCreates(a) || a.Step.Kind != partOf[part.Step.Kind] {
			continue
		}
		if slices.Contains(part.Step.Needs, a.Step.ID) || slices.Contains(a.Step.Needs, part.Step.ID) {
			return a
		}
		whole = a
	}

	for _, a := range actions { // a frontend belongs to the load balancer of its backend
		isSibling := partOf[a.Step.Kind] == whole.Step.Kind && canBePart(a)
		if isSibling && slices.Contains(part.Step.Needs, a.Step.ID) {
			return wholeOf(a, actions)
		}
	}
	return whole
}

// of returns the group of a step.
func (s stepGroups) of(step string) *stepGroup {
	if group := s.byStep[step]; group != nil {
		return group
	}
	return &stepGroup{name: step}
}

// start records that a step has started, and reports whether it is the first of its group.
func (s stepGroups) start(step string, now time.Time) bool {
	group := s.of(step)
	// What the step needs is done, even if it was applied before the run and so had no events.
	group.left = slices.DeleteFunc(group.left, func(id string) bool { return slices.Contains(s.needs[step], id) })
	if group.started {
		return false
	}

	group.started = true
	group.since = now
	return true
}

// finish records that a step is done, and reports whether that completes the group.
func (g *stepGroup) finish(step string) bool {
	g.done++
	g.left = slices.DeleteFunc(g.left, func(id string) bool { return id == step })
	return len(g.left) == 0
}
