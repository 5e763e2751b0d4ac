package talos

import (
	"context"
	"time"

	"bastide/internal/estate"
	"bastide/internal/talos/config"
)

// comeback is the return of a changed node.
type comeback struct {
	node    estate.Node
	before  EtcdHealth
	arrived func(context.Context) string // why it does not run as changed yet; empty when it does
	failed  func(ailment) error
}

// waitRecovered waits until a changed node works again, and for as long as the load balancer needs to
// notice: only then may the next node change.
func (c *Cluster) waitRecovered(ctx context.Context, b comeback) error {
	last := ailment{why: "no answer yet"}
	var doubt doubt
	var whole time.Time // since when
	return c.until(ctx, c.limits.Reboot, func(ctx context.Context) error {
		lacks := c.returned(ctx, b)
		if ctx.Err() != nil {
			return nil
		}
		last = lacks
		hopeless := doubt.over(last, c.limits)
		if last.well() {
			if whole.IsZero() {
				whole = time.Now()
			}
			if time.Since(whole) >= c.limits.Steady || !b.before.Bootstrapped() {
				return errStop
			}
			return nil
		}
		whole = time.Time{}
		c.note(b.node.Name, ailment{part: last.part, why: last.why}.String()) // the log once, at the end
		if hopeless {
			return b.failed(last)
		}
		return nil
	}, func(time.Duration) error {
		if last.well() {
			last.why = "it answers only sometimes"
		}
		return b.failed(last)
	})
}

// doubt is about a program that has probably failed for good.
type doubt struct {
	part  string
	since time.Time
}

// over says whether to give up on a program. One that runs for a moment between two failures has
// not recovered.
func (d *doubt) over(a ailment, l Limits) bool {
	if a.well() || a.part != d.part {
		*d = doubt{part: a.part}
	}
	if (a.likely || a.crashed) && d.since.IsZero() {
		d.since = time.Now()
	}
	return a.final || a.likely && time.Since(d.since) > l.Doubt || a.crashed && time.Since(d.since) > l.Crashing
}

// returned says what a changed node still lacks: its new configuration, its reboot, its vote in
// etcd, or its health. Without an etcd to join, a control plane node stays booting.
func (c *Cluster) returned(ctx context.Context, b comeback) ailment {
	if why := b.arrived(ctx); why != "" {
		return ailment{why: why}
	}
	if b.node.Role == estate.RoleControlPlane && !b.before.Bootstrapped() {
		return ailment{}
	}
	if a := c.examined(ctx, b.node); !a.well() {
		return a
	}
	if b.node.Role != estate.RoleControlPlane {
		return ailment{}
	}
	return ailment{why: lost(b.before, c.EtcdHealth(ctx), b.node.Name)}
}

// arrived says why a node does not run with its new configuration yet.
func (c *Cluster) arrived(ctx context.Context, m *machineStep, mode config.Mode, boot string) string {
	s, err := c.open(m.node)
	if err != nil {
		return err.Error()
	}
	defer s.close()
	have, err := s.configuration(ctx, m.config)
	switch {
	case err != nil:
		return "not readable: " + err.Error()
	case have.digest != m.config.Digest || have.staged || have.tried ||
		config.OlderForm(have.active) && !config.OlderForm(m.text):
		return "still has its old configuration"
	}
	if mode == config.WithReboot {
		if now, err := s.bootID(ctx); err != nil || now == boot {
			return and("has not rebooted yet", s.delays(ctx))
		}
	}
	return ""
}
