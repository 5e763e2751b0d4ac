package talos

import (
	"context"
	"fmt"
	"sync"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/talos/etcd"
	"bastide/internal/talos/reach"
)

// After a wipe, only etcd's phase tells that a node is empty and may be bootstrapped. So bastide makes sure that it can
// read the phase on each control plane node while they all still have their data.

const useNewerBastide = "use a newer bastide, which knows the nodes' version of Talos"

// readPhases says, by node, why bastide does not understand its phase, or why the node has told none yet.
func readPhases(ctx context.Context, c *Cluster, nodes []estate.Node) (unknown, untold map[string]string) {
	unknown, untold = map[string]string{}, map[string]string{}
	var mu sync.Mutex
	reach.Each(len(nodes), reach.AtOnce, func(i int) {
		name := nodes[i].Name
		state, err := asked(ctx, c, name, etcd.ReadStateFully)
		mu.Lock()
		defer mu.Unlock()
		switch {
		case err != nil:
			untold[name] = err.Error()
		case state.Phase == etcd.Booting:
			untold[name] = "etcd is " + state.Text
		case state.Phase == etcd.Unknown:
			unknown[name] = "etcd is " + state.Text
		}
	})
	return unknown, untold
}

// refuseUnknownPhases refuses a wipe if a node answers with a phase that bastide does not understand.
func refuseUnknownPhases(unknown map[string]string) error {
	if len(unknown) == 0 {
		return nil
	}
	return outcome.Refuse("no node is reset, because bastide could not tell afterwards whether etcd may start",
		reasons(unknown), useNewerBastide)
}

// awaitPhases returns when each node has told a phase that bastide understands.
func awaitPhases(ctx context.Context, c *Cluster, nodes []estate.Node) error {
	var last map[string]string
	return c.Reach.Until(ctx, c.Reach.Limits.Reboot, func(ctx context.Context) (bool, error) {
		unknown, untold := readPhases(ctx, c, nodes)
		if err := refuseUnknownPhases(unknown); err != nil || ctx.Err() != nil {
			return false, err
		}
		last = untold
		if len(untold) == 0 {
			return true, nil
		}
		c.noteStep(c.stepOf("etcd-bootstrap"), reasons(untold))
		return false, nil
	}, func(after time.Duration) error {
		return outcome.Fail(fmt.Sprintf("no node was reset, because not all have told etcd's phase after %s", after),
			reasons(last), "run the command again; to go on without a node that is broken, add --lost NODE")
	})
}
