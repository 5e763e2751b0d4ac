package talos

import (
	"context"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/talos/config"
	"bastide/internal/talos/etcd"
	"bastide/internal/talos/health"
	"bastide/internal/workload"
)

// comeback is the return of a changed node.
type comeback struct {
	node    estate.Node
	before  etcd.Health
	arrived func(context.Context) string // why it does not run as changed yet; empty when it does
	failed  func(health.Ailment) error
	pods    workload.Vacancy // optional
}

// waitRecovered waits until a changed node works again, and for as long as the load balancer needs to
// notice: only then may the next node change.
func (c *Cluster) waitRecovered(ctx context.Context, b comeback) error {
	last := health.Ailment{Why: "no answer yet"}
	var doubt health.Doubt
	var whole time.Time // since when
	return c.Reach.Until(ctx, c.Reach.Limits.Reboot, func(ctx context.Context) (bool, error) {
		lacks := c.returned(ctx, b)
		if ctx.Err() != nil {
			return false, nil
		}
		last = lacks
		hopeless := doubt.Over(last, c.Reach.Limits)
		if last.Well() {
			if whole.IsZero() {
				whole = time.Now()
			}
			if time.Since(whole) >= c.Reach.Limits.Steady || !b.before.Bootstrapped() {
				return true, nil
			}
			return false, nil
		}
		whole = time.Time{}
		c.Reach.Note(b.node.Name, health.Ailment{Part: last.Part, Why: last.Why}.String()) // the log once, at the end
		if hopeless {
			return false, b.failed(last)
		}
		return false, nil
	}, func(time.Duration) error {
		if last.Well() {
			last.Why = "it answers only sometimes"
		}
		return b.failed(last)
	})
}

// returned says what a changed node still lacks: its new configuration, its reboot, its vote in
// etcd, or its health. Without an etcd to join, a control plane node stays booting.
func (c *Cluster) returned(ctx context.Context, b comeback) health.Ailment {
	if why := b.arrived(ctx); why != "" {
		return health.Ailment{Why: why}
	}
	cordoned := b.pods.UncordonRebooted(ctx)
	if b.node.Role == estate.RoleControlPlane && !b.before.Bootstrapped() {
		return health.Ailment{}
	}
	if a := c.examined(ctx, b.node); !a.Well() {
		return a
	}
	if cordoned != nil { // only now, because a broken kubelet or API server would be the cause
		return health.Ailment{Why: cordoned.Error()}
	}
	if b.node.Role != estate.RoleControlPlane {
		return health.Ailment{}
	}
	return health.Ailment{Why: etcd.Lost(b.before, c.Etcd().Health(ctx), b.node.Name)}
}

// arrived says why a node does not run with its new configuration yet.
func (c *Cluster) arrived(ctx context.Context, m *machineStep, mode config.Mode, boot string) string {
	s, err := c.Reach.Open(m.node)
	if err != nil {
		return err.Error()
	}
	defer s.Close()
	have, err := s.Configuration(ctx, m.config)
	switch {
	case err != nil:
		return "not readable: " + err.Error()
	case have.Digest != m.config.Digest || have.Staged || have.Tried ||
		config.OlderForm(have.Active) && !config.OlderForm(m.text):
		return "still has its old configuration"
	}
	if mode == config.WithReboot {
		if now, err := s.BootID(ctx); err != nil || now == boot {
			return outcome.And("has not rebooted yet", health.Delays(ctx, s))
		}
	}
	return ""
}

// vigil watches nodes that are waited for.
type vigil struct {
	c      *Cluster
	looks  int
	doubts map[string]*health.Doubt
}

// hopeless checks another one of the nodes at each look. It restarts a service that Talos gave up
// on, and ends the wait if that does not help.
func (v *vigil) hopeless(ctx context.Context, names []string) error {
	v.looks++
	n, ours := v.c.Reach.Node(names[v.looks%len(names)])
	if due, _ := v.c.roll.state(); !ours || due[n.Name] { // its own change may be what helps it
		return nil
	}
	if v.doubts == nil {
		v.doubts = map[string]*health.Doubt{}
	}
	if v.doubts[n.Name] == nil {
		v.doubts[n.Name] = &health.Doubt{}
	}
	a := v.c.examined(ctx, n)
	if ctx.Err() != nil || !v.doubts[n.Name].Over(a, v.c.Reach.Limits) {
		return nil
	}
	return outcome.Fail(n.Name+" does not start", a.String(),
		advice.Sayf("correct the setting in the file, or what the message names, and run `%s` again",
			v.c.Reach.UpOrUpgrade()))
}

func (c *Cluster) notBack(n estate.Node, how config.Mode, a health.Ailment) error {
	do := advice.Sayf("no other node was changed; look at this one with `%s`, then run `%s` again",
		c.Reach.Talosctl(n.Name, "dmesg"), c.Reach.UpOrUpgrade())
	if a.Part != "" {
		do = advice.Sayf("no other node was changed; correct the setting in the file, or take it back, and run "+
			"`%s` again: it begins with this node", c.Reach.UpOrUpgrade())
	}
	return outcome.Fail(n.Name+" is not back after its configuration was changed "+string(how), a.String(), do)
}
