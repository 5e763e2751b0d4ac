package estate

import (
	"regexp"
	"slices"
	"strings"
)

// itemSteps are the parts of a path that select an item, as in pools[0].name and secrets.values.*.key.
var itemSteps = regexp.MustCompile(`\[[^\]]*\]|\.\*`)

// PlainPath is a path as it is typed, without brackets and stars, which a shell would expand.
func PlainPath(path string) string { return strings.Trim(itemSteps.ReplaceAllString(path, ""), ".") }

// Find returns the field of the whole file x that has a path, in any letter case, with or without its indexes. If
// there is none, it returns the last field on the way that exists.
func (x Explanation) Find(path string) (_ Explanation, found bool) {
	path = PlainPath(path)
	if path == "" {
		return x, true
	}

	for key := range strings.SplitSeq(path, ".") {
		i := slices.IndexFunc(x.Fields, func(f Explanation) bool { return strings.EqualFold(f.Key(), key) })
		if i < 0 {
			return x, false
		}
		x = x.Fields[i]
	}
	return x, true
}

// Similar returns the plain paths that an unknown path might mean: those that end with it, or else the nearest.
func (x Explanation) Similar(path string) []string {
	path = strings.ToLower(PlainPath(path))
	var all, ending []string
	for _, f := range x.Descendants() {
		plain := PlainPath(f.Path)
		all = append(all, plain)
		if strings.HasSuffix(strings.ToLower(plain), "."+path) {
			ending = append(ending, plain)
		}
	}

	if near := Nearest(path, all); ending == nil && near != "" {
		return []string{near}
	}
	return ending
}
