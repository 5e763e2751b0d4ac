package ui

import (
	"regexp"
	"slices"
	"strings"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// mergeSame shows a difference only at the first of several actions that share it, and names the
// others there. Nodes usually change alike.
func mergeSame(actions []plan.Action) []plan.Action {
	out := slices.Clone(actions)
	first := map[string]int{}
	also := map[int][]string{}
	for i, a := range out {
		text := difference(a.Step, a.Detail.Texts())
		if text == "" || a.Step.Kind == blueprint.KindAddOn { // the lines of an add-on say what it disrupts
			continue
		}
		at, seen := first[text]
		if !seen {
			first[text] = i
			continue
		}
		also[at] = append(also[at], a.Step.Name)
		out[i].Detail = nil
	}
	for i, names := range also {
		out[i].Detail = slices.Concat(out[i].Detail, plan.Notes("same on "+strings.Join(names, ", ")))
	}
	return out
}

// serverID matches a UUID with its prefix, as in a provider ID.
var serverID = regexp.MustCompile(`\S*[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}`)

// difference returns a diff without what varies from node to node: line numbers, and the node's name and ID in
// unchanged lines.
func difference(step blueprint.Step, lines []string) string {
	var kept []string
	for _, line := range lines {
		if step.Kind == blueprint.KindMachine && strings.HasPrefix(line, " ") {
			line = serverID.ReplaceAllString(line, "")
			line = strings.ReplaceAll(line, step.Name, "")
		}
		if !strings.HasPrefix(line, "@@") {
			kept = append(kept, line)
		}
	}
	return strings.Join(kept, "\n")
}
