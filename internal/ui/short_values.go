package ui

import (
	"cmp"
	"encoding/json"
	"regexp"
	"strconv"
	"strings"

	hiding "bastide/internal/outcome/mask"
	"bastide/internal/plan"
)

// widestValue is how much of a value the short plan shows.
const widestValue = 60

// shortChange words the change of a field.
func shortChange(l plan.Line) string {
	f := l.Field
	name := l.Object.String() + " " + f.Path
	saysLittle := func(value string) bool { // the beginning of a long object or list is seldom what matters
		return value == strconv.Quote(hiding.Hidden) || (len(value) > widestValue && strings.ContainsAny(value[:1], "{["))
	}
	from, fromEscaped := plainText(f.From)
	to, toEscaped := plainText(f.To)
	switch {
	case l.IsPodSetting():
		return name + ": the new settings"
	case l.Object.Kind == "Secret":
		return l.String()
	case f.From == f.To:
		return name + " changes (its value is hidden)"
	case f.From == "" && saysLittle(f.To):
		return name + " is added"
	case f.To == "" && saysLittle(f.From):
		return name + " is removed"
	case isHash(from) && isHash(to):
		return name + " changes"
	case (fromEscaped || toEscaped) && from != to:
		from, to = plan.AroundDifference(from, to, widestValue)
		return name + ": " + singleQuoted(f.From, from) + " -> " + singleQuoted(f.To, to)
	}
	from, to = plan.AroundDifference(cmp.Or(f.From, "none"), cmp.Or(f.To, "none"), widestValue)
	return name + ": " + from + " -> " + to
}

// plainText returns a text in JSON on one line, and reports whether JSON needs escapes for it. It returns any other
// value as it is.
func plainText(value string) (text string, escaped bool) {
	if json.Unmarshal([]byte(value), &text) != nil {
		return value, false
	}
	return strings.Join(strings.Fields(text), " "), strings.Contains(value, `\`)
}

func singleQuoted(value, text string) string {
	if !strings.HasPrefix(value, `"`) {
		return cmp.Or(text, "none")
	}
	return "'" + text + "'"
}

var hash = regexp.MustCompile(`\b(?:sha256:)?[0-9a-f]{16,}\b`)

func isHash(word string) bool {
	return strings.ContainsAny(word, "abcdef") && hash.FindString(word) == word
}

// withoutHashes replaces the hashes in lines that show old values before new ones.
func withoutHashes(lines []string) (out []string) {
	var before strings.Builder
	for _, l := range lines {
		if !strings.HasPrefix(l, "+") {
			old, _, _ := strings.Cut(l, " -> ")
			before.WriteString(old + "\n")
		}
	}
	for _, l := range lines {
		out = append(out, hash.ReplaceAllStringFunc(l, func(h string) string {
			switch {
			case !isHash(h):
				return h
			case strings.Contains(before.String(), h):
				return "(hash)"
			}
			return "(new hash)"
		}))
	}
	return out
}

// shortDiff leaves the line numbers and the hashes out of a unified diff.
func shortDiff(diff plan.Lines) (out []string) {
	for i, l := range withoutHashes(diff.Texts()) {
		switch {
		case !strings.HasPrefix(l, "@@"):
			out = append(out, l)
		case i > 0:
			out = append(out, "...")
		}
	}
	return out
}
