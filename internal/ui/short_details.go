package ui

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// brief is the reason and the details of an action, without what only a program needs.
func brief(a plan.Action) (why string, lines []string) {
	if release, notes := patchRelease(a); release != "" {
		return release, notes
	}

	taken := countObjects(a, plan.ObjectTakenOver)
	a.Detail = foldedDetail(a)
	switch {
	case onlyCreates(a):
		return newValues(a), a.Detail
	case onlyUpdatesPodSettings(a):
		return "gets the new settings", nil
	case a.Op != plan.Update:
		why = reason(a)
		if a.Op != plan.Create {
			a.Changes = slices.DeleteFunc(slices.Clone(a.Changes), onlyCounts)
		}
		return why, details(a)
	}
	var said []string
	if !a.OnlyDiffers() {
		said = []string{a.Reason}
	}
	rest := a
	rest.Changes = nil
	rest.Detail = nameSettings(a.Detail)
	changes := a.Changes
	if others := slices.DeleteFunc(slices.Clone(changes), isPassword); len(others) == len(changes)-2 {
		said = append(said, "new password") // in the database and in the secret; one of them alone is a repair
		changes = others
	}
	for _, c := range changes {
		if text, known := inWords(a, c, taken); known {
			said = append(said, text)
		} else {
			rest.Changes = append(rest.Changes, c)
		}
	}
	lines = readable(details(rest))
	if why = join(said...); why == "" && len(rest.Changes) == 1 && len(lines) == 1+len(a.Detail) {
		return lines[0], lines[1:]
	}
	return why, lines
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
			!isHash(hash.FindString(c.Want)) &&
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
		return Plural(n, one, many)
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
			text = "changes " + strconv.Itoa(have.Differ) + " of " + Plural(have.Objects, "object", "objects")
		}
		if added := want - have.Objects - taken; added > 0 {
			text = join(text, "adds "+Plural(added, "object", "objects"))
		}
		if taken > 0 {
			text = join(text, "takes over "+Plural(taken, "object", "objects"))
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

var (
	hash = regexp.MustCompile(`\b(?:sha256:)?[0-9a-f]{16,}\b(?:\.\.\.)?`)
	// withEscape is a text in JSON with an escape in it. A long one has been cut.
	withEscape = regexp.MustCompile(`"[^"\\]*(?:\\.[^"\\]*?)+?(?:"|\\?\.\.\.)( ->|$| \()`)
	escapes    = strings.NewReplacer(`\"`, `"`, `\\`, `\`, `\n`, " ", `\t`, " ", `\u003c`, "<", `\u003e`, ">",
		`\u0026`, "&")
)

// hiddenValues words a change of which neither value would tell a reader anything.
var hiddenValues = strings.NewReplacer(`: (hash) -> (new hash)`, " changes", `: "(hash)" -> "(new hash)"`, " changes",
	`: "******" -> none`, " is removed", `: none -> "******"`, " is added",
	`: "******" (changed)`, " changes (its value is hidden)")

// A long object or list has been cut, and its beginning tells a reader little.
var (
	cutAdded   = regexp.MustCompile(`: none -> [{\[].*\.\.\.$`)
	cutRemoved = regexp.MustCompile(`: [{\[].*\.\.\. -> none$`)
)

func isHash(word string) bool { return strings.ContainsAny(word, "abcdef") }

// readable removes line numbers, hashes and escapes from details. Commands stay as they are.
func readable(details []string) (out []string) {
	var before strings.Builder
	for _, l := range details {
		if !strings.HasPrefix(l, "+") {
			old, _, _ := strings.Cut(l, " -> ")
			before.WriteString(old + "\n")
		}
	}
	diff := false
	for _, l := range details {
		switch {
		case strings.HasPrefix(l, "@@"):
			if diff {
				out = append(out, "...")
			}
			diff = true
			continue
		case strings.Contains(l, "`"):
		default:
			l = hash.ReplaceAllStringFunc(l, func(h string) string {
				switch {
				case !isHash(h):
					return h
				case strings.Contains(before.String(), h):
					return "(hash)"
				}
				return "(new hash)"
			})
			l = hiddenValues.Replace(l)
			l = cutAdded.ReplaceAllString(l, " is added")
			l = cutRemoved.ReplaceAllString(l, " is removed")
			if !diff {
				l = withEscape.ReplaceAllStringFunc(l, unescape)
			}
		}
		out = append(out, l)
	}
	return out
}

// unescape writes a text of JSON on one line, between single quotes.
func unescape(match string) string {
	after := withEscape.FindStringSubmatch(match)[1]
	text := strings.TrimSuffix(match, after)[1:]
	whole, closed := strings.CutSuffix(text, `"`)
	if !closed {
		whole = strings.TrimSuffix(strings.TrimSuffix(text, "..."), `\`) + "..."
	}
	return "'" + cmp.Or(strings.TrimSpace(escapes.Replace(whole)), " ") + "'" + after
}
