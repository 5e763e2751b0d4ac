package cilium

// metrics returns the ports of the metrics that the values ask for. The operator and Envoy serve metrics by
// default, but their ports are opened only if the values enable the agent's metrics, or name their own.
func metrics(v map[string]any) []Opening {
	var out []Opening
	all := on(v, "prometheus.enabled")
	if all {
		out = append(out, Opening{Name: "metrics", Protocol: "tcp", First: 9962, Last: 9964, Pods: true})
	}
	asked := func(section string) bool {
		return all || on(v, section+".enabled") || on(v, section+".serviceMonitor.enabled")
	}
	kinds, _ := at(v, "hubble.metrics.enabled").([]any)
	for _, m := range []struct {
		name, section string
		port          uint16
		on            bool
	}{
		{"agent", "prometheus", 9962, all},
		{"operator", "operator.prometheus", 9963, asked("operator.prometheus")},
		{"envoy", "envoy.prometheus", 9964, asked("envoy.prometheus")},
		{"hubble", "hubble.metrics", 9965, len(kinds) > 0 || on(v, "hubble.metrics.dynamic.enabled")},
	} {
		if own, err := portOf(at(v, m.section+".port")); err == nil && own > 0 {
			m.port = own
		}
		if open := all && m.port >= 9962 && m.port <= 9964; m.on && !open {
			out = append(out, Opening{Name: m.name + "-metrics", Protocol: "tcp", First: m.port, Last: m.port, Pods: true})
		}
	}
	return out
}
