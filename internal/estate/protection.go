package estate

import (
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"
)

// IsProtected reports whether the file says protected: true.
func (e *Estate) IsProtected() bool { return e.Protected != nil && *e.Protected }

// LiftsProtection reports whether the environment's own file says protected: false. Only that overrides the tag on the
// estate's bucket, because a base is edited with its own estate in mind.
func (e *Estate) LiftsProtection() bool {
	return e.Protected != nil && !*e.Protected && !e.ProtectionInherited
}

// WhyStillProtected explains why the tag on the estate's bucket counts, although the file does not say protected: true.
func (e *Estate) WhyStillProtected() string {
	if e.Protected != nil {
		return "an earlier up had protected: true, and " + e.File + " only inherits protected: false from its base"
	}
	return "an earlier up had protected: true, and " + e.File + " lacks the field, so it may be out of date"
}

// setsProtection reports whether the mapping of one file gives the field protected a value.
func setsProtection(root *yaml.Node) bool {
	value := valueAt(root, "protected")
	return value != nil && value.ShortTag() != "!!null"
}

// HasPolicy reports whether the file asks for a policy on the estate's bucket.
func (s Store) HasPolicy() bool { return is(s.Policy) }

// ObjectsApplication returns the name of the IAM application with which the user's programs reach their buckets.
func (e *Estate) ObjectsApplication() string { return e.Name + "-objects" }

// Excluded returns the IAM applications that the bucket policy keeps out. It is empty only without a policy.
func (e *Estate) Excluded() []string {
	if !e.Store.HasPolicy() || slices.Contains(e.Store.Exclude, e.ObjectsApplication()) {
		return e.Store.Exclude
	}
	return append([]string{e.ObjectsApplication()}, e.Store.Exclude...)
}

// aboutProtection separates from the other problems those that may mean that the user wanted to protect the estate:
// a wrong value of protected, and a key that is misspelt or in the wrong section.
func aboutProtection(all Problems) (about, others Problems) {
	for _, p := range all {
		key := p.Path[strings.LastIndexByte(p.Path, '.')+1:]
		similar := Nearest(key, []string{"protected"}) != "" ||
			(key == p.Path && strings.Contains(strings.ToLower(key), "protect"))
		if p.Path == "protected" || (similar && p.unknownKey) {
			about = append(about, p)
		} else {
			others = append(others, p)
		}
	}
	return about, others
}

// validateExclude checks store.exclude. It refuses to exclude the applications of bastide iam that need the
// estate's bucket.
func (s *source) validateExclude(e *Estate) {
	const path = "store.exclude"
	if isOff(e.Store.Policy) && len(e.Store.Exclude) > 0 {
		s.refuse("store.policy", "is false, but store.exclude lists applications", "only the policy keeps them out",
			"write true, or write `exclude: []` under store")
	}

	s.noRepeat(path, e.Store.Exclude)
	for i, name := range e.Store.Exclude {
		own, ofEstate := strings.CutPrefix(name, e.Name+"-")
		switch {
		case name == "":
			s.refuse(indexed(path, i), "is empty", "it names an application of IAM",
				"write a name or an ID, such as "+e.Name+"-objects")
		case ofEstate && slices.Contains([]string{"bastide", "ci", BackupName}, own):
			s.refuse(indexed(path, i), quoted(name)+" needs the estate's bucket",
				"bastide iam creates it for the lock or for the snapshots",
				"remove it; the application's key is that of "+e.Name+"-objects")
		}
	}
}
