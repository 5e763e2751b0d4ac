package estate

import (
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// An entry of acknowledged is FIELD=SUBJECT, such as people.talos=ada. The field has no index, so the entry follows
// its subject through a list. A warning without a subject is accepted by its path alone.

// about adds to the path of a warning whom or what the warning is about. Users write subjects into their files, so
// these must not change. Two warnings of one field must not have the same subject.
func about(path string, subjects ...string) string { return path + "=" + strings.Join(subjects, ",") }

// newWarning makes a warning from a path, or from the result of about.
func newWarning(path, what, why, hint string) Problem {
	path, subjects, _ := strings.Cut(path, "=")
	return Problem{Path: path, What: what, Why: why, Hint: hint, subjects: subjects}
}

// nameSubjects makes each tenant the subject of those warnings about its own fields that have no other.
func (t *Tenants) nameSubjects(warnings Problems) {
	if t == nil {
		return
	}
	for i, n := range t.Namespaces {
		own := indexed("tenants.namespaces", i)
		for j, w := range warnings {
			if w.subjects == "" && strings.HasPrefix(w.Path, own) {
				warnings[j].subjects = n.Name
			}
		}
	}
}

var indexInPath = regexp.MustCompile(`\[\d+\]`)

func withoutIndexes(path string) string { return indexInPath.ReplaceAllString(path, "") }

// entries together accept this warning, and no other.
func (p Problem) entries() (out []string) {
	if p.subjects == "" {
		return []string{p.Path}
	}
	for subject := range strings.SplitSeq(p.subjects, ",") {
		out = append(out, about(withoutIndexes(p.Path), subject))
	}
	return out
}

// validateAcknowledged refuses an entry that names no field, or is listed twice. It accepts one that has no warning,
// because several environments can share the list through a base file, and their warnings differ.
func (s *source) validateAcknowledged(entries []string) {
	for i, entry := range entries {
		if slices.Contains(entries[:i], entry) {
			s.refuse(indexed("acknowledged", i), fmt.Sprintf("%q is there twice", entry), "once is enough", "remove it")
		}
		if path, _, _ := strings.Cut(entry, "="); !isField(path) {
			s.refuse(indexed("acknowledged", i), fmt.Sprintf("%q is not a field of the file", path),
				"it would acknowledge nothing", "remove it, and copy the line that follows the warnings")
		}
	}
}

// isField reports whether the file has a field with a path such as pools[0].type.
func isField(path string) bool {
	t := reflect.TypeFor[Estate]()
	for key := range strings.SplitSeq(path, ".") {
		key, _, _ = strings.Cut(key, "[")
		for t.Kind() == reflect.Pointer || t.Kind() == reflect.Slice {
			t = t.Elem()
		}
		if t.Kind() != reflect.Struct {
			return t.Kind() == reflect.Map // its keys are the user's
		}
		fields := reflect.VisibleFields(t)
		i := slices.IndexFunc(fields, func(f reflect.StructField) bool {
			name, _, _ := strings.Cut(f.Tag.Get("yaml"), ",")
			return name != "" && name == key
		})
		if i < 0 {
			return false
		}
		t = fields[i].Type
	}
	return true
}

// accepts says whether the file has every entry of a warning.
func (e *Estate) accepts(w Problem) bool {
	return !slices.ContainsFunc(w.entries(), func(entry string) bool { return !slices.Contains(e.Acknowledged, entry) })
}

// plainEntry needs no quotes in a list of YAML.
var plainEntry = regexp.MustCompile(`^[\w.=/-]+$`)

// Acknowledgement returns the line for the estate's file that accepts its present warnings. It keeps the entries that
// the file has.
func (e *Estate) Acknowledgement() string {
	var entries []string
	for _, w := range e.allWarnings() {
		entries = append(entries, w.entries()...)
	}
	return e.AcknowledgementWith(entries...)
}

// AcknowledgementWith returns the file's line acknowledged with more entries.
func (e *Estate) AcknowledgementWith(more ...string) string {
	entries := slices.Clone(e.Acknowledged)
	for _, entry := range more {
		if !slices.Contains(entries, entry) {
			entries = append(entries, entry)
		}
	}
	for i, entry := range entries {
		if !plainEntry.MatchString(entry) {
			entries[i] = strconv.Quote(entry)
		}
	}
	return "acknowledged: [" + strings.Join(entries, ", ") + "]"
}
