package talos

import (
	"context"
	"fmt"
	"sync"
	"time"

	"google.golang.org/grpc/codes"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/talos/etcd"
	"bastide/internal/talos/reach"
)

// resets deletes etcd's data on all control plane nodes, so that no member of the old cluster
// comes back. A node that is empty can join the others while they still run, so it is looked at
// again until all are empty at once.
type resets struct {
	c     *Cluster
	nodes []estate.Node

	mu    sync.Mutex
	boots map[string][]string // of each node, those in which it was reset
	left  map[string]string   // why a node is not empty yet
}

// maxResets is how often a node may have data again.
const maxResets = 3

func (c *Cluster) applyReset(ctx context.Context, a plan.Action) (plan.Observed, error) {
	if err := awaitPhases(ctx, c, c.holders); err != nil {
		return plan.Observed{}, err
	}
	for _, n := range c.holders { // a refusal must come before the first node loses its data
		if err := c.mayWipe(ctx, n); err != nil {
			return plan.Observed{}, err
		}
	}
	r := &resets{c: c, nodes: c.holders, boots: map[string][]string{}}
	if err := c.Reach.Until(ctx, c.Reach.Limits.Reboot, r.look, r.expired); err != nil {
		return plan.Observed{}, err
	}
	return plan.Observed{Step: a.Step.ID, Status: "without data", Settled: true, Spec: a.Step.Spec}, nil
}

func (r *resets) look(ctx context.Context) (done bool, _ error) {
	r.left = map[string]string{}
	errs := make([]error, len(r.nodes))
	reach.Each(len(r.nodes), reach.AtOnce, func(i int) {
		why, err := r.reset(ctx, r.nodes[i])
		r.mu.Lock()
		defer r.mu.Unlock()
		if errs[i] = err; why != "" {
			r.left[r.nodes[i].Name] = why
			r.c.Reach.Note(r.nodes[i].Name, why)
		}
	})
	for _, err := range errs {
		if err != nil {
			return false, err
		}
	}
	if len(r.left) == 0 {
		return true, nil
	}
	r.c.noteStep(r.c.stepOf("etcd-bootstrap"), reasons(r.left))
	return false, nil
}

// reset says why a node is not empty yet, and resets it once in each boot.
func (r *resets) reset(ctx context.Context, n estate.Node) (why string, err error) {
	seen, s, err := r.c.Reach.Visit(ctx, n)
	if s == nil || err != nil {
		return seen.Describe(), nil
	}
	defer s.Close()
	boot, err := s.BootID(ctx)
	if err != nil {
		return "restarting", nil
	}
	r.mu.Lock()
	before := r.boots[n.Name]
	r.mu.Unlock()
	if len(before) > 0 && before[len(before)-1] == boot {
		return "deleting etcd's data", nil
	}
	state, err := etcd.ReadState(ctx, s)
	if err != nil || state.Phase == etcd.Booting {
		return "starting", nil
	}
	if state.Phase == etcd.Unknown {
		return "etcd is " + state.Text, nil
	}
	has, err := etcd.HasData(ctx, s)
	switch {
	case err != nil:
		return "etcd's data cannot be listed: " + err.Error(), nil
	case !has && (state.Phase == etcd.Joining || state.Phase == etcd.Waiting): // otherwise it accepts no snapshot
		return "", nil
	case len(before) == maxResets:
		return "", outcome.Fail(fmt.Sprintf("%s has data of etcd again after %d resets", n.Name, maxResets),
			"the snapshot was not restored",
			advice.Sayf("look at `%s`, then run the command again", r.c.Reach.Talosctl(n.Name, "dmesg")))
	}
	labels, err := r.c.wipeable(ctx, s, n)
	if outcome.CodeOf(err) == outcome.Refused {
		return "", err
	}
	if err != nil {
		return err.Error(), nil
	}
	if err := wipe(ctx, s, labels); err != nil {
		if reach.Code(err) != codes.Unknown && reach.Ambiguous(err) { // Talos refuses with an unknown code
			return err.Error(), nil
		}
		return "", outcome.Fail(n.Name+" could not be reset", "", "run the command again").Because(err)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.boots[n.Name] = append(before, boot)
	return "deleting etcd's data", nil
}

func (r *resets) expired(after time.Duration) error {
	return outcome.Fail(fmt.Sprintf("control plane nodes still have etcd's data after %s", after), reasons(r.left),
		"run the command again; to go on without a node that is broken, add --lost NODE")
}
