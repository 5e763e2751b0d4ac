package talos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	"google.golang.org/grpc/codes"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/talos/etcd"
	"bastide/internal/talos/reach"
)

// applyBootstrap makes sure that there is one etcd cluster. A second Bootstrap, sent to another
// node, would create a second cluster. So it asks every control plane node first. It adopts a
// cluster that exists, stops if a node cannot be asked, and sends Bootstrap, always to the first
// node, only if none of them ever ran etcd.
func (c *Cluster) applyBootstrap(ctx context.Context, a plan.Action) (plan.Observed, error) {
	if a.Op == plan.Update { // a restore
		return c.applyReset(ctx, a)
	}
	b := &bootstrap{c: c, first: c.Reach.ControlPlaneNodes()[0]}
	err := c.Reach.Until(ctx, c.Reach.Limits.Etcd, b.look, b.expired)
	for errors.Is(err, errUploaded) { // at most maxBootstraps times
		err = c.Reach.Until(ctx, c.Reach.Limits.Etcd, b.look, b.expired)
	}
	if err != nil {
		return plan.Observed{}, err
	}
	return plan.Observed{Step: a.Step.ID, Status: "bootstrapped", Settled: true, Spec: a.Step.Spec}, nil
}

// errUploaded starts the wait for etcd again, because the upload of a snapshot may have used up its time.
var errUploaded = errors.New("the snapshot was uploaded")

type bootstrap struct {
	c         *Cluster
	first     estate.Node
	untouched time.Time // since when every node was seen untouched, without a gap
	sent      bool      // one may have arrived
	accepted  int       // how many were
	boot      string    // of the node, when it accepted the last one
	last      etcd.Health
	refused   string // what the node said when it was not ready
}

func (b *bootstrap) look(ctx context.Context) (done bool, _ error) {
	health := b.c.Etcd().Health(ctx)
	if ctx.Err() != nil {
		return false, nil // cut short: it says nothing of the nodes
	}
	b.last = health
	if b.last.Bootstrapped() {
		if b.last.Divided != "" {
			return false, b.c.Etcd().RefuseDivided(b.last)
		}
		return true, nil // lists that differ while members join are the next step's to wait for
	}
	b.note(b.last.Nodes[0].Service)
	if b.sent && b.c.recovery != nil && b.last.Nodes[0].Phase == etcd.Failed {
		return false, outcome.Fail("etcd on "+b.first.Name+" did not accept the snapshot", b.last.Nodes[0].Service,
			"run the command again, or restore another snapshot")
	}
	if !b.last.Untouched() {
		b.untouched = time.Time{}
		return false, nil // ask again; at the deadline this is unknown, not absent
	}
	if b.untouched.IsZero() {
		b.untouched = time.Now()
	}
	if time.Since(b.untouched) < b.settle() {
		return false, nil
	}
	return false, b.send(ctx)
}

func (b *bootstrap) note(text string) {
	b.c.noteStep(b.c.stepOf(blueprint.KindEtcdBootstrap), "etcd on "+b.first.Name+": "+text)
}

// settle is how long all nodes must look untouched. An earlier run may have sent a Bootstrap
// right before it ended, or the answer to ours was lost: the node may not show it yet.
func (b *bootstrap) settle() time.Duration {
	if _, fresh := b.c.fresh.Load(b.first.Name); fresh && !b.sent {
		return 0
	}
	return b.c.Reach.Limits.Settle
}

func (b *bootstrap) send(ctx context.Context) error {
	s, err := b.c.Reach.Open(b.first)
	if err != nil {
		return err
	}
	defer s.Close()
	boot, err := s.BootID(ctx)
	switch {
	case err != nil || boot == b.boot:
		// What the node accepted in this boot is in progress: it has to pull etcd's image before
		// anything shows.
		return nil
	case b.accepted == maxBootstraps:
		return b.forgotten()
	}
	in := &machine.BootstrapRequest{}
	if b.c.recovery != nil {
		b.note("uploading the snapshot")
		if err := upload(ctx, s, b.c.recovery); err != nil {
			return b.notSent(ctx, err)
		}
		in.RecoverEtcd = true
	}
	call, cancel := context.WithTimeout(ctx, b.c.Reach.Limits.Send)
	defer cancel()
	b.note("bootstrapping")
	_, err = s.Machine.Bootstrap(call, in)
	b.untouched = time.Time{}
	switch err = b.c.Reach.Clean(err); {
	case err == nil:
		b.sent, b.boot = true, boot
		b.accepted++
		if in.RecoverEtcd {
			return errUploaded
		}
		return nil
	case reach.Code(err) == codes.AlreadyExists:
		b.sent = true // it is what an earlier attempt did
		return nil
	case reach.Code(err) == codes.FailedPrecondition:
		b.refused = err.Error() // not ready yet; nothing was done
		return nil
	case reach.Ambiguous(err):
		// It may have worked. Look at all nodes again, and send it once more, to the same node,
		// only if none shows anything for a while.
		b.sent = true
		return nil
	}
	return outcome.Fail("etcd could not be bootstrapped on "+b.first.Name, "",
		advice.Sayf("check the node's log with `%s`, then run `%s` again", b.c.Reach.Talosctl(b.first.Name, "dmesg"),
			advice.Up())).Because(err)
}

// maxBootstraps is how often a run sends Bootstrap. A node that restarts in between has forgotten
// the first one. One that forgets two does not keep its data.
const maxBootstraps = 2

func (b *bootstrap) forgotten() error {
	what := fmt.Sprintf("etcd does not stay on %s: it accepted Bootstrap %d times and lost the data each time", b.first.Name, b.accepted)
	return outcome.Fail(what, strings.ReplaceAll(b.last.Describe(), "\n", "; "),
		advice.Sayf("check why the node restarts or loses /var with `%s`, then run `%s` again",
			b.c.Reach.Talosctl(b.first.Name, "dmesg"), advice.Up()))
}

func (b *bootstrap) expired(after time.Duration) error {
	why := strings.ReplaceAll(b.last.Describe(), "\n", "; ")
	if b.refused != "" {
		why += "; the last answer to Bootstrap was: " + b.refused
	}
	if b.sent {
		return outcome.Fail(fmt.Sprintf("etcd did not come up on %s within %s", b.first.Name, after), why,
			advice.Sayf("see `%s` and `%s`, then run `%s` again", b.c.Reach.Talosctl(b.first.Name, "dmesg"),
				b.c.Reach.Talosctl(b.first.Name, "logs", "etcd"), advice.Up()))
	}
	do := advice.Sayf("repair the nodes that do not answer, then run `%s` again", advice.Up())
	if slices.ContainsFunc(b.last.Nodes, func(n etcd.Node) bool { return n.Service != "" && n.Phase == etcd.Unknown }) {
		do = advice.Say(useNewerBastide)
	}
	return outcome.CannotTell("etcd was not bootstrapped",
		"a control plane node may already be part of an etcd cluster: "+why, do)
}

// applyMembers waits until every control plane node is a healthy voter of one etcd cluster. A
// learner is not at fault: its promotion can take minutes.
//
// If a member with etcd 3.7.0 reboots soon after several have joined, it may use much CPU and log "prober detected
// unhealthy status". According to etcd's source, another reboot after 10 000 more writes ends that.
func (c *Cluster) applyMembers(ctx context.Context, a plan.Action) (plan.Observed, error) {
	want := a.Step.Spec.(blueprint.EtcdMembers).Voters
	var last etcd.Health
	halfway, watch := unstarted{c: c}, vigil{c: c}
	err := c.Reach.Until(ctx, c.Reach.Limits.Etcd, func(ctx context.Context) (bool, error) {
		health := c.Etcd().Health(ctx)
		if ctx.Err() != nil {
			return false, nil
		}
		if last = health; last.Divided != "" {
			return false, c.Etcd().RefuseDivided(last)
		}
		missing := c.missing(last, want)
		if len(missing) == 0 {
			return true, nil
		}
		stuck := halfway.look(ctx, last)
		if err := cmp.Or(etcd.ShutOut(last), stuck); err != nil {
			return false, err
		}
		if _, failed := c.roll.state(); failed != "" {
			if _, node := c.Reach.Node(failed); node { // who joins may need it
				return false, fmt.Errorf("etcd lacks members, because %s failed: %w", failed, plan.ErrNotBegun)
			}
		}
		c.startAgain(ctx, last, missing)
		c.noteStep(a.Step.ID, strings.Join(voteless(last, missing), "; "))
		// Nodes join through the API server of the first one, which its kubelet starts.
		return false, watch.hopeless(ctx, want)
	}, func(after time.Duration) error { return c.membersFailure(last, want, after) })
	if err != nil {
		return plan.Observed{}, err
	}
	return plan.Observed{Step: a.Step.ID, Status: "healthy", Settled: true, Spec: blueprint.EtcdMembers{Voters: last.Voters()}}, nil
}

// missing lists the nodes that are not healthy voters of the one cluster.
func (c *Cluster) missing(h etcd.Health, want []string) []string {
	return slices.DeleteFunc(slices.Clone(want), h.Votes)
}

func (c *Cluster) membersFailure(h etcd.Health, want []string, after time.Duration) error {
	missing := c.missing(h, want)
	why := voteless(h, missing)
	if h.Split != "" {
		why = append(why, h.Split)
	}
	return outcome.Fail(fmt.Sprintf("etcd has %d of %d voters after %s; not yet: %s", len(want)-len(missing), len(want), after,
		strings.Join(missing, ", ")),
		strings.Join(why, "; ")+"\n"+h.Picture(), c.remedy(h, missing))
}

func voteless(h etcd.Health, missing []string) (out []string) {
	for _, name := range missing {
		out = append(out, name+": "+etcd.ServiceOf(h, name))
	}
	return out
}

// remedy is what helps nodes that did not become voters. One that does not answer comes first.
func (c *Cluster) remedy(h etcd.Health, missing []string) advice.Advice {
	for _, n := range h.Nodes {
		switch {
		case !slices.Contains(missing, n.Node):
		case n.Service == "":
			return advice.Sayf("repair %s, then run `%s` again", n.Node, advice.Up())
		case n.Learner:
			return advice.Sayf("run `%s` again; if %s restarted after it joined, Talos before 1.15 does not "+
				"promote it any more: %s", advice.Up(), n.Node, c.Etcd().JoinAnew(n.Node))
		}
	}
	return advice.Sayf("see `%s`, then run `%s` again", c.Reach.Talosctl(missing[0], "logs", "etcd"), advice.Up())
}
