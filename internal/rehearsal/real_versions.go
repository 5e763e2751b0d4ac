package rehearsal

import (
	"cmp"
	"errors"
	"strings"

	"go.yaml.in/yaml/v4"

	"bastide/internal/estate"
	"bastide/internal/sim/metal"
	"bastide/internal/sim/program"
)

// RealVersions writes the patch releases that real nodes run into the copy of the file, and returns the estate with
// them. It also switches off metrics-server, for which real nodes have no image.
func (s *Stage) RealVersions(e estate.Estate, getenv func(string) string) (*estate.Estate, error) {
	// The region reports missing programs when it starts.
	programs, _ := metal.Find(func(name string) (string, error) { return program.Find(getenv, name) })
	talos, kubernetes := metal.Versions(programs, e.Talos.Version)
	e.Talos.Version = cmp.Or(talos, e.Talos.Version)
	e.Kubernetes.Version = cmp.Or(strings.TrimPrefix(kubernetes, "v"), e.Kubernetes.Version)
	_, talosErr := estate.SetVersion(s.Env, e.Talos.Version)
	_, kubernetesErr := estate.SetVersion(s.Env, e.Kubernetes.Version)
	metricsErr := s.dropMetricsServer(&e)
	return &e, errors.Join(talosErr, kubernetesErr, metricsErr)
}

// dropMetricsServer switches off metrics-server in the estate and in the copy of its file.
func (s *Stage) dropMetricsServer(e *estate.Estate) error {
	if enabled := e.Addons.MetricsServer.Enabled; enabled == nil || !*enabled {
		return nil
	}

	e.Addons.MetricsServer.Enabled = new(false)
	return s.edit(func(root *yaml.Node) {
		addOn := value(value(root, "addons", yaml.MappingNode), "metricsServer", yaml.MappingNode)
		*value(addOn, "enabled", yaml.ScalarNode) = yaml.Node{Kind: yaml.ScalarNode, Value: "false"}
	})
}
