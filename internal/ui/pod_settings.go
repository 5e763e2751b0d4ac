package ui

import (
	"regexp"
	"slices"
	"strings"

	"bastide/internal/plan"
)

// podSettings matches the details with which the maintenance pod gets its copy of the file, and what follows
// from it. apiKeys contains only expiry dates.
var podSettings = regexp.MustCompile(`^(Secret kube-system/scaleway-maintain data\.settings|` +
	`ConfigMap kube-system/bastide-maintain data\.(files|canDelete|apiKeys)): `)

// onlyUpdatesPodSettings reports whether an action only passes an edit on to the maintenance pod.
func onlyUpdatesPodSettings(a plan.Action) bool {
	hasOthers := slices.ContainsFunc(a.Detail, func(line string) bool { return !podSettings.MatchString(line) })
	fileChanges := slices.ContainsFunc(a.Detail, func(line string) bool { return strings.Contains(line, ".files: ") })
	return a.Op == plan.Update && a.OnlyDiffers() && fileChanges && !hasOthers
}

// withoutPodSettings leaves out that the maintenance pod learns of an edit, unless the plan does nothing else.
func withoutPodSettings(lines []line) []line {
	if len(lines) < 2 {
		return lines
	}
	return slices.DeleteFunc(lines, func(l line) bool {
		return len(l.names) == 1 && l.first.Disruption == plan.None && onlyUpdatesPodSettings(l.first)
	})
}

// leftOutOfPlan reports whether withoutPodSettings removes the line of an action from the short plan.
func leftOutOfPlan(a plan.Action, actions []plan.Action) bool {
	isItsLine := func(l line) bool { return l.kind == string(a.Step.Kind) && slices.Contains(l.names, a.Step.Name) }
	return onlyUpdatesPodSettings(a) && !slices.ContainsFunc(shorten(actions), isItsLine)
}

// nameSettings keeps the pod's settings from looking like a credential among other details.
func nameSettings(details []string) (out []string) {
	for _, line := range details {
		if field := podSettings.FindString(line); field != "" {
			line = field + "the new settings"
		}
		out = append(out, line)
	}
	return out
}
