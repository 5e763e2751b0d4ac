package estate

import (
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
)

// validateAcknowledged refuses a path that is no field, or is listed twice. It accepts a field that has no warning,
// because several environments can share the list through a base file, and their warnings differ.
func (s *source) validateAcknowledged(paths []string) {
	for i, path := range paths {
		if slices.Contains(paths[:i], path) {
			s.refuse(indexed("acknowledged", i), fmt.Sprintf("%q is there twice", path), "once is enough", "remove it")
		}
		if !isField(path) {
			s.refuse(indexed("acknowledged", i), fmt.Sprintf("%q is not a field of the file", path),
				"it would acknowledge nothing", "write the field with which the warning begins, such as controlPlane.count")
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
