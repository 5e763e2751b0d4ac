package talos

import (
	"context"
	"time"

	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	"google.golang.org/protobuf/types/known/durationpb"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/talos/reach"
)

// tryOut applies a change that the node undoes by itself, and comes in again by a new connection: the
// firewall lets the old one through in any case. What is sent after that stays.
func (c *Cluster) tryOut(ctx context.Context, s *reach.Session, m *machineStep) error {
	if err := c.try(ctx, s, m, c.Reach.Limits.Trial); err != nil {
		return err
	}
	var last error
	soon, stop := context.WithTimeout(ctx, c.Reach.Limits.Trial/2) // the node needs the rest to keep the change
	defer stop()
	return c.Reach.Until(soon, c.Reach.Limits.Trial, func(ctx context.Context) (bool, error) {
		if last = c.enter(ctx, m.node); last == nil {
			return true, nil
		}
		return false, nil
	}, func(time.Duration) error {
		return outcome.Fail("the configuration of "+m.node.Name+" was not changed", "with the change, bastide no longer reaches the node, so the node undoes it",
			advice.Sayf("make sure that admin.cidrs has your public address, and that no patch closes port 50000; "+
				"then run `%s` again", c.Reach.UpOrUpgrade())).Because(last)
	})
}

// try sends a configuration that the node undoes after some time.
func (c *Cluster) try(ctx context.Context, s *reach.Session, m *machineStep, until time.Duration) error {
	if err := storeActive(ctx, s, m.before); err != nil {
		return outcome.Fail("the configuration of "+m.node.Name+" was not changed",
			"it did not store the one to which a try goes back",
			"run the command again").Because(err)
	}
	c.Reach.Note(m.node.Name, "trying its configuration")
	call, cancel := context.WithTimeout(ctx, c.Reach.Limits.Send)
	defer cancel()
	_, err := s.Machine.ApplyConfiguration(call, &machine.ApplyConfigurationRequest{
		Data: m.payload(), Mode: machine.ApplyConfigurationRequest_TRY, TryModeTimeout: durationpb.New(until),
	})
	if err = c.Reach.Clean(err); err != nil && !reach.Ambiguous(err) {
		return rejected(m.node, err)
	}
	return nil
}

// enter opens a new connection to a node's API, without a detour.
func (c *Cluster) enter(ctx context.Context, n estate.Node) error {
	s, err := c.Reach.Admit(c.Reach.At().Nodes[n.Name], nil)
	if err != nil {
		return err
	}
	defer s.Close()
	_, err = s.Version(ctx)
	return err
}
