package estate

import (
	"slices"
	"strings"
)

// IsProtected reports whether the file says protected: true.
func (e *Estate) IsProtected() bool { return e.Protected != nil && *e.Protected }

// aboutProtection separates from the other problems those that may mean that the user wanted to protect the estate:
// a wrong value of protected, and a key that is misspelt or in the wrong section.
func aboutProtection(all Problems) (about, others Problems) {
	for _, p := range all {
		key := p.Path[strings.LastIndexByte(p.Path, '.')+1:]
		similar := Nearest(key, []string{"protected"}) != "" ||
			key == p.Path && strings.Contains(strings.ToLower(key), "protect")
		if p.Path == "protected" || similar && p.unknownKey {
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
	s.noRepeat(path, e.Store.Exclude)
	for i, name := range e.Store.Exclude {
		own, ofEstate := strings.CutPrefix(name, e.Name+"-")
		switch {
		case name == "":
			s.refuse(indexed(path, i), "is empty", "it names an application of IAM",
				"write a name or an ID, such as "+e.Name+"-objects")
		case ofEstate && slices.Contains([]string{"bastide", "ci", BackupName}, own),
			ofEstate && own == MaintainName && e.Maintenance.InCluster:
			s.refuse(indexed(path, i), quoted(name)+" needs the estate's bucket",
				"bastide iam creates it for the lock or for the snapshots",
				"remove it; the application's key is that of "+e.Name+"-objects")
		}
	}
}
