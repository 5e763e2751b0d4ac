package estate

import (
	"fmt"

	"bastide/internal/input"
)

// BuiltInValues are the values that the file gives to the chart of a built-in add-on.
type BuiltInValues struct {
	Name   string         // of the add-on
	On     bool           // whether the estate has the add-on
	Inline map[string]any // the field values
	Files  *[]string      // the field valuesFiles; loading the estate replaces its patterns by the files that match

	path string // of the add-on's section
}

// BuiltInValues returns the values for Cilium, for each row of ChartAddons, and for Argo CD if the file has gitops.
func (e *Estate) BuiltInValues() []BuiltInValues {
	cilium := &e.Addons.Cilium
	out := []BuiltInValues{{CiliumName, cilium.On(), cilium.Values, &cilium.ValuesFiles, "addons.cilium"}}
	for _, c := range ChartAddons {
		section := c.Section(e)
		out = append(out, BuiltInValues{c.Name, section.On(), section.Values, &section.ValuesFiles, c.path()})
	}
	if g := e.GitOps; g != nil {
		out = append(out, BuiltInValues{ArgoCDName, true, g.Values, &g.ValuesFiles, "gitops"})
	}
	return out
}

// OwnValues are the user's values for the chart of a built-in add-on: those of its valuesFiles, and its
// values over them. A nil value removes a default of the chart.
func (e *Estate) OwnValues(name string) map[string]any {
	for _, c := range e.BuiltInValues() {
		if c.Name != name {
			continue
		}
		if files := e.FileValues[name]; files != nil {
			return merge(files, c.Inline)
		}
		return c.Inline
	}
	return nil
}

// readValues merges the documents of a values file as Helm does. An empty file has no values.
func (s *source) readValues(f namedFile, data []byte) map[string]any {
	docs, err := input.Options{Kubernetes: true}.Documents(input.Whole(data))
	values := map[string]any{}
	for _, doc := range docs {
		var value any
		if value, err = input.JSON(doc); err != nil {
			break
		}
		more, is := value.(map[string]any)
		if !is {
			s.refuse(f.path, brief(f.file)+" does not have values for a chart",
				fmt.Sprintf("line %d is not a mapping of keys to values", doc.Content[0].Line),
				"correct the file")
			return nil
		}
		values = merge(values, more)
	}
	if err != nil {
		s.refuse(f.path, brief(f.file)+" cannot be read", err.Error(), input.Hint(err))
	}
	return values
}

// addFileValues puts the values of a file over those of the add-on's earlier files.
func (e *Estate) addFileValues(name string, values map[string]any) {
	if len(values) == 0 {
		return
	}
	if e.FileValues == nil {
		e.FileValues = map[string]map[string]any{}
	}
	if earlier := e.FileValues[name]; earlier != nil {
		values = merge(earlier, values)
	}
	e.FileValues[name] = values
}
