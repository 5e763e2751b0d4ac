package talos

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/talos/health"
	"bastide/internal/talos/reach"
)

// canaryLook is the look at the canary pools before the first of the other nodes is upgraded.
type canaryLook struct {
	once sync.Once
	err  error
}

// afterCanaries waits until the canary pools have run for some minutes since their last boot, and still work.
// An interrupted run has not wasted that time, because the nodes themselves say how long they have run.
func (u *upgrade) afterCanaries(ctx context.Context) error {
	look := &u.c.canaryLook
	if !u.node.Canary {
		look.once.Do(func() { look.err = u.c.watchCanaries(ctx, u.say) })
	}
	return look.err
}

func (c *Cluster) watchCanaries(ctx context.Context, say func(string)) error {
	canaries := slices.DeleteFunc(slices.Clone(c.nodes), func(n estate.Node) bool { return !n.Canary })
	why := make([]health.Ailment, len(canaries))
	failed := func(time.Duration) error {
		i := slices.IndexFunc(why, func(a health.Ailment) bool { return !a.Well() })
		return outcome.Fail(canaries[i].Name+", of the canary pool, does not stay well after its upgrade", why[i].String(),
			advice.Sayf("no node of the other pools was upgraded; look at it with `%s`, then run `%s` again",
				c.Reach.Talosctl(canaries[i].Name, "dmesg"), UpgradeCommand(c.estate)))
	}
	return c.Reach.Until(ctx, c.Reach.Limits.Canary+c.Reach.Limits.Reboot, func(ctx context.Context) (bool, error) {
		reach.Each(len(canaries), reach.AtOnce, func(i int) { why[i] = c.stays(ctx, canaries[i]) })
		for i, a := range why {
			if a.Final {
				return false, failed(0)
			}
			if !a.Well() {
				say("waiting for the canary pool: " + canaries[i].Name + " " + a.String())
				return false, nil
			}
		}
		return true, nil
	}, failed)
}

// stays says what a canary node still lacks.
func (c *Cluster) stays(ctx context.Context, n estate.Node) health.Ailment {
	if a := c.examined(ctx, n); !a.Well() {
		return a
	}
	up, err := c.uptime(ctx, n)
	switch {
	case err != nil:
		return health.Ailment{Why: "cannot say how long it has run: " + err.Error()}
	case up < c.Reach.Limits.Canary:
		return health.Ailment{Why: fmt.Sprintf("has run for %s of %s", up.Round(time.Second), c.Reach.Limits.Canary)}
	}
	return health.Ailment{}
}

func (c *Cluster) uptime(ctx context.Context, n estate.Node) (time.Duration, error) {
	s, err := c.Reach.Open(n)
	if err != nil {
		return 0, err
	}
	defer s.Close()
	text, err := s.File(ctx, "/proc/uptime")
	if err != nil {
		return 0, err
	}
	var seconds float64
	if _, err := fmt.Sscan(text, &seconds); err != nil {
		return 0, errors.New("/proc/uptime is not a number")
	}
	return time.Duration(seconds * float64(time.Second)), nil
}
