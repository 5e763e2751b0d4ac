// Package mask hides what users supply: patches, manifests, values and the file. Any field of these
// may hold a password, so a value is shown only if a rule says that its field is harmless.
package mask

import (
	"regexp"
	"slices"
	"strings"
)

// Hidden replaces a value.
const Hidden = "******"

// Changed follows a hidden value that differs from the one before it. A digest would say the same,
// but would let a weak password be guessed.
const Changed = " (changed)"

// Rules list the harmless fields. Booleans and empty values are harmless everywhere. The zero value
// hides all others.
type Rules []rule

type rule struct {
	place  [][]string // for each key, its alternatives
	fields []string
	hides  string // instead of both; see Except
}

// Allow makes rules of a table from places to the names of the harmless fields there.
//
// A place is the keys from the root down, with dots between them; lists do not count. In it, a|b is
// either key, * is any key, and ** is any number of keys.
//
// Among the names, * is every field whose path does not sound like a secret, and # is every such
// field with a number. NAME= is a list of KEY=VALUE, of which only the keys are shown.
func Allow(table map[string]string) Rules {
	var out Rules
	for place, fields := range table {
		r := rule{fields: strings.Fields(fields)}
		for key := range strings.SplitSeq(place, ".") {
			r.place = append(r.place, strings.Split(key, "|"))
		}
		out = append(out, r)
	}
	return out
}

func within(path []string, place [][]string) bool {
	switch {
	case len(place) == 0:
		return len(path) == 0
	case place[0][0] == "**":
		return within(path, place[1:]) || (len(path) > 0 && within(path[1:], place))
	}
	return len(path) > 0 && (place[0][0] == "*" || slices.Contains(place[0], path[0])) && within(path[1:], place[1:])
}

// has says whether a rule for the field at path has a name.
func (r Rules) has(path []string, name string) bool {
	return slices.ContainsFunc(r, func(r rule) bool {
		return within(path[:len(path)-1], r.place) && slices.Contains(r.fields, name)
	}) && !r.excepts(path)
}

var (
	secretWord = regexp.MustCompile(
		`(?i)pass(w|phrase|$)|pwd|secret|token|credential|header|private|(api|access|auth|[-_.]|^)key$`)
	aboutOne   = regexp.MustCompile(`(?i)(file|path|dir|name|namespace|ttl|expiration|seconds|version|ref)$`)
	assignment = regexp.MustCompile(`^([A-Za-z_][\w.-]*=)[^=]`)
)

// suspect says that a field, or one above it, sounds like a secret and not like its file or name.
// The first key is the kind.
func suspect(path []string) bool {
	return slices.ContainsFunc(path[1:], func(key string) bool {
		return secretWord.MatchString(key) && !aboutOne.MatchString(key)
	})
}

// Text is what may be shown of a text. The path begins with the kind of the document.
func (r Rules) Text(path []string, text string) string {
	switch name := path[len(path)-1]; {
	case text == "":
		return ""
	case name != "#" && name != "*" && r.has(path, name), r.has(path, "*") && !suspect(path):
		return Addresses(text)
	case r.has(path, name+"="):
		if m := assignment.FindStringSubmatch(text); m != nil {
			return m[1] + Hidden
		}
	}
	return Hidden
}

// number says whether a number may be shown.
func (r Rules) number(path []string) bool {
	return (r.has(path, "#") && !suspect(path)) || r.Text(path, "0") == "0"
}
