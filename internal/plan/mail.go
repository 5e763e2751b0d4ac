package plan

import (
	"slices"
	"strings"

	"bastide/internal/plan/blueprint"
)

// mailNotes names the security groups that allow outgoing mail now and are going to block it. Only public
// estates can keep it; their groups have their rules in steps of their own.
func mailNotes(actions []Action) []string {
	var groups []string
	for _, a := range actions {
		if slices.ContainsFunc(a.Changes, func(c Change) bool {
			return c.Attribute == blueprint.BlocksMailAttribute && c.Have == "false"
		}) {
			groups = append(groups, a.Step.Name)
		}
	}
	public := slices.ContainsFunc(actions, func(a Action) bool { return a.Step.Kind == blueprint.KindSecurityRules })
	if len(groups) == 0 || !public {
		return nil
	}
	return []string{"Instances in " + strings.Join(groups,
		", ") + " can send mail now, and up blocks it (ports 25, 465 and 587); " +
		"to keep it, write network.allowMail: true"}
}
