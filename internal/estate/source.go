package estate

import (
	"fmt"
	"regexp"
	"strings"
)

// mark is a place in the text; both numbers start at 1. The lines of each base follow after a
// further linesPerFile, so that a value keeps its origin when files are merged.
type mark struct{ line, column int }

const linesPerFile = 1 << 20

// source records the place of each path in the text and the refused paths, so that every
// pass can name a place and no problem is reported twice.
type source struct {
	files    []string        // the estate file, then its bases
	at       map[string]mark // path -> where its value is (its key, for a list or mapping)
	refused  map[string]bool
	problems Problems
	doubts   Problems                 // warnings about forms that are taken, and could mean something else
	blank    []string                 // the paths of keys that count as left out, because nothing follows them
	bare     []bare                   // what was taken as text, though quotes lack
	unfilled []unfilled               // variables in fields that take no secret
	repeated map[string]*repeatedForm // the forms of YAML that were refused
	digest   string                   // see Estate.Digest

	unmentioned        []unmentioned
	staleMentions      Problems
	inheritsProtection bool // see Estate.ProtectionInherited
}

// bare is a value that needs quotes to be text.
type bare struct{ path, what, why, hint string }

func newSource(file string) *source {
	return &source{files: []string{file}, at: map[string]mark{"": {1, 1}}, refused: map[string]bool{},
		repeated: map[string]*repeatedForm{}}
}

// refuse records a problem at a path, unless that path or a parent has one already, which
// would be the cause.
func (s *source) refuse(path, what, why, hint string) {
	if s.silenced(path) {
		return
	}
	s.refused[path] = true
	s.refuseAt(s.placeOf(path), path, what, why, hint)
}

// refuseAt records a problem at its own place, such as an unknown key. Later problems at
// that path are still recorded.
func (s *source) refuseAt(m mark, path, what, why, hint string) {
	s.problems = append(s.problems, Problem{
		File: s.files[m.line/linesPerFile], Line: m.line % linesPerFile, Column: m.column, Path: path, What: what,
		Why: why, Hint: hint,
	})
}

// refuseBare refuses values without quotes. It runs after the other checks, because their
// advice is better if quotes alone would not help, as for a version with two numbers.
func (s *source) refuseBare() {
	for _, b := range s.bare {
		s.refuse(b.path, b.what, b.why, b.hint)
	}
}

func (s *source) silenced(path string) bool {
	for p, more := path, true; more && p != ""; p, more = parentOf(p) {
		if s.refused[p] {
			return true
		}
	}
	return false
}

// placeOf is the place of a path, or of its nearest parent in the text.
func (s *source) placeOf(path string) mark {
	for p, more := path, true; more; p, more = parentOf(p) {
		if m, ok := s.at[p]; ok {
			return m
		}
	}
	return s.at[""]
}

var plainKey = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_-]*$`)

// keyed is the path of a key: a.b, or a["x/y"] for a key that is not a plain word.
func keyed(path, key string) string {
	switch {
	case !plainKey.MatchString(key):
		return fmt.Sprintf("%s[%q]", path, key)
	case path == "":
		return key
	default:
		return path + "." + key
	}
}

// indexed is the path of an element of a list.
func indexed(path string, i int) string { return fmt.Sprintf("%s[%d]", path, i) }

// parentOf is the path without its last step; more is false if there is none. It treats a
// quoted key as one step, because that can contain dots and brackets.
func parentOf(path string) (parent string, more bool) {
	if path == "" {
		return "", false
	}
	if strings.HasSuffix(path, `"]`) {
		if i := strings.LastIndex(path, `["`); i >= 0 {
			return path[:i], true
		}
	}
	if i := strings.LastIndexAny(path, ".["); i >= 0 {
		return path[:i], true
	}
	return "", true
}
