package talos

import (
	"bytes"
	"context"
	"net/netip"
	"slices"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/config"
	"bastide/internal/talos/health"
	"bastide/internal/talos/reach"
)

type NodeStatus struct {
	Name    string      `json:"name"`
	Role    estate.Role `json:"role"`
	Address netip.Addr  `json:"address"`
	State   reach.State `json:"state"`
	Stage   string      `json:"stage,omitempty"` // of a configured node: booting, running...
	Version string      `json:"version,omitempty"`
	Staged  bool        `json:"staged"` // a change waits for a reboot
	Problem string      `json:"problem,omitempty"`
	Failing string      `json:"-"` // the service whose error Problem has
	Unread  bool        `json:"-"` // the node answers, and Problem is the error of a call
}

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
	reach.Each(len(c.nodes), reach.AtOnce, func(i int) {
		n := c.nodes[i]
		if slices.Contains(off, n.Name) {
			out[i] = NodeStatus{Name: n.Name, Role: n.Role, Address: c.Reach.At().Nodes[n.Name], State: reach.Unreachable,
				Stage:   "off",
				Problem: reach.MachineOff}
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
	if s.contact.State != reach.Ours || s.err != nil || s.stage.Ready || s.texts.Tried {
		return out
	}
	open, err := c.Reach.Open(n)
	if err != nil { // the stage still names what the node waits for
		return out
	}
	defer open.Close()
	if a := failingService(ctx, open, n); !a.Well() {
		out.Failing = a.Part
		out.Problem = outcome.And(a.String(), health.FailedVolumes(ctx, open))
	}
	return out
}

// failingService finds a service that has failed since it was last healthy, and its error. It restarts nothing.
func failingService(ctx context.Context, s *reach.Session, n estate.Node) health.Ailment {
	list, err := reach.Ask(ctx, s, s.Machine.ServiceList)
	if err != nil {
		return health.Ailment{}
	}
	for _, m := range list.GetMessages() {
		for _, v := range m.GetServices() {
			events := v.GetEvents().GetEvents()
			_, why := health.Failures(events, time.Time{})
			if v.GetState() == "Failed" && len(events) > 0 {
				why = events[len(events)-1].GetMsg()
			}
			// A service without a health check, such as an extension's, never reports that it has recovered.
			recovered := v.GetState() == "Running" && v.GetHealth().GetUnknown() && v.GetId() != "kubelet"
			if why != "" && !recovered {
				return health.Ailment{Part: v.GetId(), Why: s.CleanText(why), Log: health.LastWords(ctx, s, n, v.GetId())}
			}
		}
	}
	return health.Ailment{}
}

func (c *Cluster) statusOf(s sight) NodeStatus {
	n := s.node
	out := NodeStatus{Name: n.Name, Role: n.Role, Address: c.Reach.At().Nodes[n.Name], State: s.contact.State,
		Problem: s.contact.Why}
	switch s.contact.State {
	case reach.Foreign:
		out.Problem = "it belongs to another cluster, " + s.contact.Fingerprint
	case reach.Ours:
		if s.err != nil {
			out.Problem = s.err.Error()
			out.Unread = true
			return out
		}
		if !bytes.Equal(s.texts.Active, s.texts.Persisted) {
			holds, err := s.texts.Holding(config.Rendered{})
			if err != nil {
				out.Problem = c.Reach.Clean(err).Error()
				return out
			}
			out.Staged = holds.Staged
		}
		out.Stage, out.Version = s.stage.Name, s.runs.talos
		if !s.stage.Ready {
			out.Problem = s.stage.String()
		}
		if s.texts.Tried {
			out.Problem = "it is " + onlyTries
		}
	}
	return out
}
