package ui

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// brief is the reason and the details of an action, without what only a program needs.
func brief(a plan.Action) (why string, lines []string) {
	taken := countObjects(a, plan.ObjectTakenOver)
	a.Detail = folded(a)
	switch {
	case onlyCreates(a):
		return newValues(a), a.Detail
	case a.Op != plan.Update:
		return reason(a), slices.DeleteFunc(details(a), func(l string) bool { return counts.MatchString(l) })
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
			values = append(values, "password version "+c.Want)
		} else if c.Unknown == "" && c.Want != "" && c.Want != a.Step.Name && !reference(c.Want) &&
			!isHash(hash.FindString(c.Want)) &&
			(!chosen || slices.Contains(only, c.Attribute)) {
			values = append(values, c.Attribute+" "+c.Want)
		}
	}
	return strings.Join(values, ", ")
}

// counts matches the lines that compare only digests or numbers of objects.
var counts = regexp.MustCompile(`^(configuration: sha256:|objects: \d)`)

// inWords says a change whose values would tell a reader nothing. The text is empty if the details say it.
// taken counts the objects that exist already and join an add-on.
func inWords(a plan.Action, c plan.Change, taken int) (text string, known bool) {
	var have, differ, want int
	_, _ = fmt.Sscanf(c.Have, "%d, %d to change", &have, &differ)
	_, _ = fmt.Sscanf(c.Want, "%d", &want)
	some := func(n int, one, many string) string {
		if n <= 0 {
			return ""
		}
		return Plural(n, one, many)
	}
	switch string(a.Step.Kind) + " " + c.Attribute {
	case "machine configuration":
		if c.Unknown != "" {
			return "its configuration may change: " + c.Unknown, true
		}
		return "its configuration changes", true
	case "add-on objects":
		of := " of " + Plural(have, "object", "objects")
		text = join(some(differ, of[1:]+" changes", of[1:]+" change"),
			some(want-have-taken, "object is new", "objects are new"))
		if taken > 0 {
			text = join(text, "takes over "+Plural(taken, "object", "objects"))
		}
		return text, true
	case string(blueprint.KindRecipients) + " keys": // a digest of the keys of the admins, whom the plan names
		return "", true
	case "add-on objects to delete":
		return some(have, "object leaves", "objects leave"), true
	case "add-on hooks to run":
		return some(have, "hook runs", "hooks run"), true
	case "kubernetes-nodes labels or taints differ":
		return "", len(a.Detail) > 0
	case "kubernetes-nodes ready":
		more := without(c.Want, c.Have)
		return "waits for " + strings.Join(more, ", ") + " to be Ready", len(more) > 0
	case string(blueprint.KindEtcdMembers) + " voters", string(blueprint.KindLBBackend) + " servers":
		gets := without(c.Want, c.Have)
		loses := without(c.Have, c.Want)
		return join(headed(c.Attribute+" added: ", gets), headed(c.Attribute+" removed: ", loses)), c.Unknown == ""
	}
	return "", false
}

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
