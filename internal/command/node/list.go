package node

import (
	"cmp"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/reach"
	"bastide/internal/ui"
)

// Listed is a node's place in the estate, with what status has read of it.
type Listed struct {
	ui.NodeItem
	Pool  string `json:"pool"`
	Type  string `json:"type"`
	Zone  string `json:"zone"`
	State string `json:"state"` // for people: the first of power, stage and kubernetes that is not well
}

const unknown = "unknown"

// List returns a row for every node, also for one that status could not read. Only a node without a server has the
// type of the file.
func List(nodes []estate.Node, read []ui.NodeItem, live plan.Live) []Listed {
	all := []Listed{}
	for _, n := range nodes {
		item := ui.NodeItem{Name: n.Name, Role: string(n.Role), Power: unknown, Stage: unknown, Kube: unknown}
		if i := slices.IndexFunc(read, func(r ui.NodeItem) bool { return r.Name == n.Name }); i >= 0 {
			item = read[i]
		}
		instance, _ := live.Steps[blueprint.ID(blueprint.KindServer, n.Name)].Spec.(blueprint.Server)
		metal, _ := live.Steps[blueprint.ID(blueprint.KindMetalServer, n.Name)].Spec.(blueprint.MetalServer)
		all = append(all, Listed{NodeItem: item, Pool: n.Pool, Type: cmp.Or(instance.Type, metal.Type, n.Type),
			Zone: n.Zone, State: stateOf(item)})
	}
	return all
}

// stateOf prefers the server and Talos to Kubernetes, which calls a dead node Ready for a while.
func stateOf(n ui.NodeItem) string {
	serverRuns := n.Power == "running" || n.Power == "ready" // Elastic Metal says ready
	talosRuns := n.Stage == "running" || n.Stage == string(reach.Unasked)

	switch {
	case n.Power == "absent":
		return "no server"
	case !serverRuns:
		return n.Power
	case !talosRuns:
		return n.Stage
	case n.Kube == "absent":
		return "not in Kubernetes"
	}
	return n.Kube
}

func nodeNames(e *estate.Estate) string {
	var names []string
	for _, n := range e.Nodes() {
		names = append(names, n.Name)
	}
	return strings.Join(names, ", ")
}
