package ui

import (
	"slices"
	"strconv"
	"strings"

	"bastide/internal/outcome/words"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// brief is the reason and the details of an action, without what only a program needs.
func brief(a plan.Action) (why string, lines []string) {
	if release, notes := patchRelease(a); release != "" {
		return release, notes
	}

	taken := len(a.Detail.Of(plan.ObjectTakenOver, plan.ObjectAdopted))
	detail := shortLines(a)
	switch {
	case onlyCreates(a):
		return newValues(a), detail
	case a.OnlyPassesOnFile():
		return "gets the new settings", nil
	case a.Op != plan.Update:
		why = reason(a)
		if a.Op != plan.Create {
			a.Changes = slices.DeleteFunc(slices.Clone(a.Changes), onlyCounts)
		}
		return why, append(changeLines(a), detail...)
	}
	var said []string
	if !a.OnlyDiffers() {
		said = []string{a.Reason}
	}
	rest := a
	rest.Changes = nil
	changes := a.Changes
	if others := slices.DeleteFunc(slices.Clone(changes), isPassword); len(others) == len(changes)-2 {
		said = append(said, "new password") // in the database and in the secret; one of them alone is a repair
		changes = others
	}
	for _, c := range changes {
		switch text, known := inWords(a, c, taken); {
		case known:
			said = append(said, text)
		case isHash(c.Have) && isHash(c.Want):
			lines = append(lines, c.Attribute+" changes")
		default:
			rest.Changes = append(rest.Changes, c)
		}
	}
	lines = append(lines, withoutHashes(changeLines(rest))...)
	if why = join(said...); why == "" && len(lines) == 1 {
		return lines[0], detail
	}
	return why, append(lines, detail...)
}

func isPassword(c plan.Change) bool {
	return c.Attribute == blueprint.PasswordInDatabase || c.Attribute == blueprint.PasswordInSecret
}

// newValues says what a new resource is.
func newValues(a plan.Action) string {
	only, chosen := shownAttributes[a.Step.Kind]
	var values []string
	for _, c := range a.Changes {
		if c.Attribute == blueprint.PasswordInDatabase {
			values = append(values, "gets a generated password")
		} else if c.Unknown == "" && c.Want != "" && c.Want != a.Step.Name && !reference(c.Want) &&
			!slices.ContainsFunc(hash.FindAllString(c.Want, -1), isHash) &&
			(!chosen || slices.Contains(only, c.Attribute)) {
			values = append(values, plainValue(a.Step.Kind, c))
		}
	}
	return strings.Join(values, ", ")
}

// onlyCounts reports whether a change compares only digests or numbers of objects.
func onlyCounts(c plan.Change) bool {
	digests := c.Attribute == "configuration" && strings.HasPrefix(c.Have, "sha256:")
	return c.Unknown == "" && (digests || (c.Attribute == blueprint.ObjectsAttribute && c.Have != ""))
}

// inWords says a change whose values would tell a reader nothing. The text is empty if the details say it.
// taken counts the objects that exist already and join an add-on.
func inWords(a plan.Action, c plan.Change, taken int) (text string, known bool) {
	have := a.Existing
	some := func(n int, one, many string) string {
		if n <= 0 {
			return ""
		}
		return words.Plural(n, one, many)
	}
	switch attributeOf(a.Step.Kind, c.Attribute) {
	case attributeOf(blueprint.KindMachine, "configuration"):
		if c.Unknown != "" {
			return "its configuration may change: " + c.Unknown, true
		}
		return "its configuration changes", true
	case attributeOf(blueprint.KindAddOn, blueprint.ObjectsAttribute):
		want, _ := strconv.Atoi(c.Want)
		if have.Differ > 0 {
			text = "changes " + strconv.Itoa(have.Differ) + " of " + words.Count(have.Objects, "object")
		}
		if added := want - have.Objects - taken; added > 0 {
			text = join(text, "adds "+words.Count(added, "object"))
		}
		if taken > 0 {
			text = join(text, "takes over "+words.Count(taken, "object"))
		}
		return text, true
	case attributeOf(blueprint.KindRecipients, "keys"): // a digest of the keys of the admins, whom the plan names
		return "", true
	case attributeOf(blueprint.KindAddOn, blueprint.OldObjectsAttribute):
		return some(have.Old, "object leaves", "objects leave"), true
	case attributeOf(blueprint.KindAddOn, blueprint.HooksAttribute):
		return some(have.Hooks, "hook runs", "hooks run"), true
	case attributeOf(blueprint.KindKubernetesNodes, blueprint.RelabelAttribute):
		return "", len(a.Detail) > 0
	case attributeOf(blueprint.KindKubernetesNodes, "ready"):
		more := without(c.Want, c.Have)
		return "waits for " + strings.Join(more, ", ") + " to be Ready", len(more) > 0
	case attributeOf(blueprint.KindEtcdMembers, "voters"), attributeOf(blueprint.KindLBBackend, "servers"):
		gets := without(c.Want, c.Have)
		loses := without(c.Have, c.Want)
		return join(headed(c.Attribute+" added: ", gets), headed(c.Attribute+" removed: ", loses)), c.Unknown == ""
	}
	return "", false
}

func attributeOf(kind blueprint.Kind, attribute string) string { return string(kind) + " " + attribute }

func headed(head string, words []string) string {
	if len(words) == 0 {
		return ""
	}
	return head + strings.Join(words, " ")
}
