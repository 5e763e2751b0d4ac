package estate

import (
	"fmt"

	"bastide/internal/input"
)

// builtInChart is what the file says of the chart of a built-in add-on.
type builtInChart struct {
	name   string // of the add-on
	path   string // of its section
	files  *[]string
	values map[string]any
}

func (e *Estate) builtInCharts() []builtInChart {
	a := &e.Addons
	out := []builtInChart{
		{CiliumName, "addons.cilium", &a.Cilium.ValuesFiles, a.Cilium.Values},
		{MetricsServerName, "addons.metricsServer", &a.MetricsServer.ValuesFiles, a.MetricsServer.Values},
		{CertManagerName, "addons.certManager", &a.CertManager.ValuesFiles, a.CertManager.Values},
	}
	if g := e.GitOps; g != nil {
		out = append(out, builtInChart{ArgoCDName, "gitops", &g.ValuesFiles, g.Values})
	}
	return out
}

// OwnValues are the user's values for the chart of a built-in add-on: those of its valuesFiles, and its
// values over them. A nil value removes a default of the chart.
func (e *Estate) OwnValues(name string) map[string]any {
	for _, c := range e.builtInCharts() {
		if c.name != name {
			continue
		}
		if files := e.FileValues[name]; files != nil {
			return merge(files, c.values)
		}
		return c.values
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
			s.refuse(f.path, brief(f.file)+" does not have values for a chart", fmt.Sprintf("line %d is not a mapping of keys to values", doc.Content[0].Line),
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
