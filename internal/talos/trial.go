package talos

import (
	"bytes"
	"context"
	"fmt"
	"time"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/talos/health"
	"bastide/internal/talos/reach"
)

// onTrial makes a node undo the change of an outage by itself, unless bastide confirms it in time. bastide does
// that when the node works with the change and takes new connections. If bastide is killed or the node reboots
// before that, the change is gone too: Talos saves it only when it is confirmed.
func (m *machineStep) onTrial(ctx context.Context, s *reach.Session, o outage) outage {
	c, confirm := m.c, o.change
	o.within = c.Reach.Limits.Try * 3 / 4 // the rest is for the confirmation
	o.change = func() error { return c.try(ctx, s, m, c.Reach.Limits.Try) }
	arrived := o.arrived
	o.arrived = func(ctx context.Context) string {
		n, err := c.Reach.Open(m.node)
		if err != nil {
			return err.Error()
		}
		defer n.Close()
		have, err := n.Configuration(ctx, m.config)
		switch {
		case err != nil:
			return "not readable: " + err.Error()
		case have.Digest != m.config.Digest:
			return "still has its old configuration"
		}
		return ""
	}
	o.confirm = func() error {
		if err := confirm(); err != nil {
			return err
		}
		why := ""
		return c.Reach.Until(ctx, c.Reach.Limits.Patience, func(ctx context.Context) (bool, error) {
			if why = arrived(ctx); why == "" {
				return true, nil
			}
			return false, nil
		}, func(time.Duration) error {
			return outcome.Fail("the configuration of "+m.node.Name+" was not confirmed", why, "run the command again")
		})
	}
	o.lost = func(a health.Ailment) error { return m.undone(ctx, a) }
	return o
}

// undone waits until a node has its old configuration again, and for a while until it works with that.
func (m *machineStep) undone(ctx context.Context, failed health.Ailment) error {
	c, last := m.c, "it does not answer"
	c.Reach.Note(m.node.Name, "does not work with the change; waiting for it to undo that")
	arrived := false
	err := c.Reach.Until(ctx, c.Reach.Limits.Try+c.Reach.Limits.Patience, func(ctx context.Context) (bool, error) {
		s, err := c.Reach.Open(m.node)
		if err != nil {
			return false, err
		}
		defer s.Close()
		now, err := s.Configurations(ctx)
		if err != nil {
			last = err.Error()
			return false, nil
		}
		last = "it still has the new one"
		if bytes.Equal(now.Active, m.runs) && !now.Tried {
			arrived = !now.Changed.Equal(m.before.Changed)
			return true, nil
		}
		return false, nil
	}, func(time.Duration) error {
		return outcome.Fail(m.node.Name+" does not work with its new configuration, and has not undone it", last+"; the change: "+failed.String(),
			advice.Sayf("a reboot undoes it: %s", advice.Bastide("node", "reboot", advice.Env, m.node.Name)))
	})
	if err != nil {
		return err
	}
	if !arrived {
		return outcome.Fail(m.node.Name+" did not get its new configuration", "it has its old one",
			"no other node was changed; run the command again")
	}
	why := failed.String()
	var now health.Ailment
	_ = c.Reach.Until(ctx, c.Reach.Limits.Try, func(ctx context.Context) (bool, error) { // its programs restart once more
		if now = c.examined(ctx, m.node); now.Well() {
			return true, nil
		}
		return false, nil
	}, func(time.Duration) error {
		why += "; it does not work again yet: " + now.String()
		return nil
	})
	return outcome.Fail(fmt.Sprintf("%s did not work with its new configuration within %s, and has undone it", m.node.Name,
		c.Reach.Limits.Try*3/4), why,
		"no other node was changed; correct the setting in the file, and run the command again")
}
