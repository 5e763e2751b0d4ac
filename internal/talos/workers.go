package talos

import (
	"context"
	"strings"
	"sync"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/talos/health"
	"bastide/internal/talos/reach"
)

// firstLook is the check before a run changes its first worker.
type firstLook struct {
	once   sync.Once
	broken string // a node that fails; empty when none does
	why    health.Ailment
}

// passWorker refuses to change workers while a node that has the file's configuration fails for
// good: an earlier run stopped there, and the next node would fail too.
func (c *Cluster) passWorker(ctx context.Context, n estate.Node) error {
	look := &c.workersLook
	look.once.Do(func() {
		var settled []estate.Node
		for _, other := range c.nodes {
			if !c.roll.all[other.Name] && !other.Frozen && !c.Dead.Has(other.Name) {
				settled = append(settled, other)
			}
		}
		ailing := make([]health.Ailment, len(settled))
		reach.Each(len(settled), reach.AtOnce, func(i int) { ailing[i] = c.examined(ctx, settled[i]) })
		for i, a := range ailing {
			if a.Final {
				look.broken, look.why = settled[i].Name, a
			}
		}
	})
	if look.broken == "" {
		return nil
	}
	return outcome.Refuse(n.Name+" is not changed: "+look.broken+" is not healthy", look.why.String(),
		advice.Sayf("nothing was changed; correct the setting in the file and run `%s` again: it starts with %s",
			c.Reach.UpOrUpgrade(), look.broken))
}

// frozen says which nodes bastide leaves alone.
func (c *Cluster) frozen() []string {
	if len(c.estate.Frozen) == 0 {
		return nil
	}
	return []string{strings.Join(c.estate.Frozen, ", ") + ": frozen, so nothing but the firewall changes there; to end that, remove the name from `frozen` in the file"}
}
