package talos

import (
	"bytes"
	"context"
	"net/netip"
	"slices"
	"time"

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
	Failing string      `json:"-"` // the service whose error Problem has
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
	out := c.statusOf(s)
	if s.contact.state != Ours || s.err != nil || s.stage.ready || s.texts.tried {
		return out
	}
	open, err := c.open(n)
	if err != nil { // the stage still names what the node waits for
		return out
	}
	defer open.close()
	if a := open.failingService(ctx, n); !a.well() {
		out.Failing = a.part
		out.Problem = and(a.String(), open.failedVolumes(ctx))
	}
	return out
}

// failingService finds a service that has failed since it was last healthy, and its error. It restarts nothing.
func (s *session) failingService(ctx context.Context, n estate.Node) ailment {
	list, err := ask(ctx, s, s.machine.ServiceList)
	if err != nil {
		return ailment{}
	}
	for _, m := range list.GetMessages() {
		for _, v := range m.GetServices() {
			events := v.GetEvents().GetEvents()
			_, why := failures(events, time.Time{})
			if v.GetState() == "Failed" && len(events) > 0 {
				why = events[len(events)-1].GetMsg()
			}
			// A service without a health check, such as an extension's, never reports that it has recovered.
			recovered := v.GetState() == "Running" && v.GetHealth().GetUnknown() && v.GetId() != "kubelet"
			if why != "" && !recovered {
				return ailment{part: v.GetId(), why: s.cleanText(why), log: s.lastWords(ctx, n, v.GetId())}
			}
		}
	}
	return ailment{}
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
