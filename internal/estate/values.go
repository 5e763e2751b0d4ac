package estate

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
