package talos

import (
	"context"
	"slices"
	"time"

	"github.com/siderolabs/talos/pkg/machinery/api/machine"

	"bastide/internal/outcome"
	"bastide/internal/talos/etcd"
	"bastide/internal/talos/reach"
)

// Spare waits until the cluster can do without a control plane node: etcd keeps its quorum, and every
// other control plane node works. If that does not come soon, it refuses and shows the numbers.
func (c *Cluster) Spare(ctx context.Context, node string, say func(text string)) error {
	return c.spare(ctx, node, node+" is not removed", say)
}

// spare is Spare for any command that deletes a member's data. what begins its refusals.
func (c *Cluster) spare(ctx context.Context, node, what string, say func(text string)) error {
	var refusal error
	return c.Reach.Until(ctx, c.Reach.Limits.Patience, func(ctx context.Context) (bool, error) {
		if refusal = c.spares(ctx, node, what); refusal == nil {
			return true, nil
		}
		say("waiting until the cluster can do without it: " + outcome.CauseOf(refusal))
		return false, nil
	}, func(time.Duration) error { return refusal })
}

func (c *Cluster) spares(ctx context.Context, node, what string) error {
	h := c.Etcd().Health(ctx)
	m, err := c.Etcd().Removable(h, node, what)
	if err != nil || !m.Healthy { // without a dead member, etcd is better off
		return err
	}
	for _, other := range c.Reach.ControlPlaneNodes() {
		if other.Name == node {
			continue
		}
		if a := c.examined(ctx, other); !a.Well() {
			return outcome.Refuse(what+": "+other.Name+" is not healthy", a.String(),
				"repair "+other.Name+", then run the command again; nothing of "+node+" was deleted")
		}
	}
	return nil
}

// startAgain reboots the nodes that left etcd and are to stay, as after a removal that was interrupted and
// taken back: nothing else starts etcd there again. They have no vote to lose.
func (c *Cluster) startAgain(ctx context.Context, h etcd.Health, stay []string) {
	for _, n := range h.Nodes {
		if _, member := h.Members.On(n.Node); member || !n.Left || !h.Members.Has() || !slices.Contains(stay, n.Node) {
			continue
		}
		if _, again := c.revived.LoadOrStore(n.Node+" etcd", true); again {
			continue
		}
		c.Reach.Note(n.Node, "rebooting, because it left etcd")
		_ = c.Etcd().AskVoter(ctx, n.Node, func(s *reach.Session) error { // the next look tells
			call, cancel := context.WithTimeout(ctx, c.Reach.Limits.Send)
			defer cancel()
			_, err := s.Machine.Reboot(call, &machine.RebootRequest{})
			return err
		})
	}
}
