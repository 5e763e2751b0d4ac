package talos

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/siderolabs/talos/pkg/machinery/constants"
	"github.com/siderolabs/talos/pkg/machinery/resources/block"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/health"
	"bastide/internal/talos/reach"
)

// LoneNode is a control plane node whose cluster is never started. It shows whether a machine runs a configuration.
// A worker could not show that, because its API starts only when it has joined a cluster.
type LoneNode struct {
	c    *Cluster
	node estate.Node
}

// NewLoneNode returns the only control plane node of an estate. It makes no call.
func NewLoneNode(o Options) (*LoneNode, error) {
	c, err := New(o)
	if err != nil {
		return nil, err
	}
	nodes := c.Reach.ControlPlaneNodes()
	if len(nodes) != 1 {
		return nil, errors.New("talos: the estate of a lone node needs exactly one control plane node")
	}
	return &LoneNode{c, nodes[0]}, nil
}

// Configure gives the node its first configuration as up does, and waits until the node runs it.
func (l *LoneNode) Configure(ctx context.Context, known plan.Known) error {
	name := l.node.Name
	step := blueprint.Step{ID: blueprint.ID(blueprint.KindMachine, name), Kind: blueprint.KindMachine, Node: name}
	if _, err := l.c.Apply(ctx, plan.Action{Step: step, Op: plan.Create}, known); err != nil {
		return err
	}
	return l.await(ctx, l.c.Reach.Limits.Node, "does not run its configuration", l.lacks)
}

// Reboot restarts the node, and waits until it runs its configuration again.
func (l *LoneNode) Reboot(ctx context.Context) error {
	s, err := l.c.Reach.Open(l.node)
	if err != nil {
		return err
	}
	defer s.Close()
	boot, err := s.BootID(ctx)
	if err != nil {
		return err
	}
	if err := reboot(ctx, s, l.node.Name, func(text string) { l.c.Reach.Note(l.node.Name, text) }); err != nil {
		return err
	}
	rebooted := l.c.rebooted(l.node, boot)
	return l.await(ctx, l.c.Reach.Limits.Reboot, "is not back from its reboot", func(ctx context.Context) string {
		if why := rebooted(ctx); why != "" {
			return why
		}
		return l.lacks(ctx)
	})
}

// await waits until lacks returns nothing.
func (l *LoneNode) await(
	ctx context.Context, limit time.Duration, failure string, lacks func(context.Context) string,
) error {
	last := "it does not answer"
	return l.c.Reach.Until(ctx, limit, func(ctx context.Context) (bool, error) {
		why := lacks(ctx)
		if why == "" {
			return true, nil
		}
		if ctx.Err() == nil { // a look that was cut short says nothing of the node
			last = why
			l.c.Reach.Note(l.node.Name, why)
		}
		return false, nil
	}, func(after time.Duration) error {
		return outcome.Fail(fmt.Sprintf("%s %s after %s", l.node.Name, failure, after), last, "look at its console")
	})
}

// lacks says what the node does not have yet. A running kubelet shows that containerd works, and has pulled an image.
func (l *LoneNode) lacks(ctx context.Context) string {
	s, err := l.c.Reach.Open(l.node)
	if err != nil {
		return err.Error()
	}
	defer s.Close()
	kubelet, err := s.Service(ctx, "kubelet")
	switch {
	case err != nil:
		return "does not answer yet: " + err.Error()
	case kubelet.State != "Running":
		return outcome.And("kubelet "+s.CleanText(kubelet.String()), health.FailedVolumes(ctx, s))
	case !l.c.estate.Encrypts(l.node):
		return ""
	}
	for _, name := range []string{constants.StatePartitionLabel, constants.EphemeralPartitionLabel} {
		volume, err := reach.ResourceOf[*block.VolumeStatus](ctx, s, name)
		if err != nil {
			return "volume " + name + ": " + err.Error()
		}
		if volume.TypedSpec().EncryptionProvider == block.EncryptionProviderNone {
			return "volume " + name + " is not encrypted"
		}
	}
	return ""
}
