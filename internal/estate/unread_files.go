package estate

import (
	"slices"
	"strings"

	"bastide/internal/outcome"
)

// deferAddOnProblems records the problems that concern only the files of an add-on, and returns the other ones.
func (e *Estate) deferAddOnProblems(inFiles Problems) (others Problems) {
	for _, p := range inFiles {
		if e.addOnOfFile(p.Path) == "" {
			others = append(others, p)
		} else {
			e.unreadFiles = append(e.unreadFiles, p)
		}
	}
	return others
}

// addOnOfFile returns the add-on that reads the file of a field. It returns "" if the nodes may need that file. They
// need Cilium's values, which decide the ports that their firewalls open.
func (e *Estate) addOnOfFile(field string) string {
	for i, m := range e.Addons.Manifests {
		if strings.HasPrefix(field, indexed("addons.manifests", i)) {
			return m.Name
		}
	}
	for i, c := range e.Addons.Charts {
		if strings.HasPrefix(field, indexed("addons.charts", i)) {
			return c.Name
		}
	}
	for _, c := range e.BuiltInValues() {
		if c.Name != CiliumName && strings.HasPrefix(field, c.path+".valuesFiles") {
			return c.Name
		}
	}
	return ""
}

// FileError returns why a file of an add-on is unusable, or nil. Only the need Restoring accepts such a file.
func (e *Estate) FileError(addOn string) error {
	return e.firstUnreadFile(func(p Problem) bool { return e.addOnOfFile(p.Path) == addOn })
}

// PodFileError is FileError for the files without which the maintenance pod does not start, and for what the estate
// file lacks for it.
func (e *Estate) PodFileError() error {
	if err := e.UnmetFor(MaintainName); err != nil {
		return err
	}
	return e.firstUnreadFile(func(p Problem) bool { return e.Maintenance.InCluster && podReads(p.Path) })
}

func (e *Estate) firstUnreadFile(matches func(Problem) bool) error {
	i := slices.IndexFunc(e.unreadFiles, matches)
	if i < 0 {
		return nil
	}

	return e.unreadFiles[i].refusal()
}

func (p Problem) refusal() error { return outcome.Refuse(p.Path+": "+p.What, p.Why, p.Hint) }
