package talos

import (
	"bytes"
	"context"
	"net/netip"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/config"
)

type NodeStatus struct {
	Name    string      `json:"name"`
	Role    estate.Role `json:"role"`
	Address netip.Addr  `json:"address"`
	State   State       `json:"state"`
	Stage   string      `json:"stage,omitempty"` // of a configured node: booting, running...
	Version string      `json:"version,omitempty"`
	Staged  bool        `json:"staged"` // a change waits for a reboot
	Problem string      `json:"problem,omitempty"`
}

const machineOff = "its machine is off"

// Off names the nodes whose machines are off: they cannot answer. Starting and stopping machines
// do not count.
func (c *Cluster) Off(cloud plan.Live) []string {
	var out []string
	for _, n := range c.nodes {
		if goesOff(cloud, n) && cloud.Steps[blueprint.ID(blueprint.KindPower, n.Name)].Settled {
			out = append(out, n.Name)
		}
	}
	return out
}

// Nodes asks all nodes except those that are off.
func (c *Cluster) Nodes(ctx context.Context, off ...string) []NodeStatus {
	out := make([]NodeStatus, len(c.nodes))
	each(len(c.nodes), atOnce, func(i int) {
		n := c.nodes[i]
		if slices.Contains(off, n.Name) {
			out[i] = NodeStatus{Name: n.Name, Role: n.Role, Address: c.at().Nodes[n.Name], State: Unreachable, Stage: "off",
				Problem: machineOff}
			return
		}
		out[i] = c.nodeStatus(ctx, n)
	})
	return out
}

func (c *Cluster) nodeStatus(ctx context.Context, n estate.Node) NodeStatus {
	s := sight{node: n}
	c.look(ctx, &s)
	return c.statusOf(s)
}

func (c *Cluster) statusOf(s sight) NodeStatus {
	n := s.node
	out := NodeStatus{Name: n.Name, Role: n.Role, Address: c.at().Nodes[n.Name], State: s.contact.state, Problem: s.contact.why}
	switch s.contact.state {
	case Foreign:
		out.Problem = "it belongs to another cluster, " + s.contact.fingerprint
	case Ours:
		if s.err != nil {
			out.Problem = s.err.Error()
			return out
		}
		if !bytes.Equal(s.texts.active, s.texts.persisted) {
			holds, err := s.texts.holding(config.Rendered{})
			if err != nil {
				out.Problem = c.clean(err).Error()
				return out
			}
			out.Staged = holds.staged
		}
		out.Stage, out.Version = s.stage.name, s.runs.talos
		if !s.stage.ready {
			out.Problem = s.stage.String()
		}
		if s.texts.tried {
			out.Problem = "it is " + onlyTries
		}
	}
	return out
}
