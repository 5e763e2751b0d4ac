package estate

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// validateAcknowledged refuses a path that is listed twice. It accepts a path that has no warning, because several
// environments can share the list through a base file, and their warnings differ.
func (s *source) validateAcknowledged(paths []string) {
	for i, path := range paths {
		if slices.Contains(paths[:i], path) {
			s.refuse(indexed("acknowledged", i), fmt.Sprintf("%q is there twice", path), "once is enough", "remove it")
		}
	}
}

// unacknowledged drops the warnings about the fields that the file acknowledges.
func (e *Estate) unacknowledged(warnings Problems) Problems {
	return slices.DeleteFunc(warnings, func(w Problem) bool { return slices.Contains(e.Acknowledged, w.Path) })
}

// Acknowledgement returns the line for the estate's file that acknowledges these warnings, together with those that
// the file acknowledges already.
func (e *Estate) Acknowledgement(warnings Problems) string {
	paths := slices.Clone(e.Acknowledged)
	for _, w := range warnings {
		if !slices.Contains(paths, w.Path) {
			paths = append(paths, w.Path)
		}
	}
	for i, path := range paths {
		if strings.Contains(path, "[") { // YAML would take the index for another list
			paths[i] = strconv.Quote(path)
		}
	}
	return "acknowledged: [" + strings.Join(paths, ", ") + "]"
}
