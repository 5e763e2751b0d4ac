package etcd

import (
	"context"
	"fmt"
	"slices"
	"time"

	"google.golang.org/protobuf/types/known/emptypb"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/talos/quorum"
	"bastide/internal/talos/reach"
)

// Defragmentation is what `etcd defrag` would do.
type Defragmentation struct {
	Members []Node // the healthy voters, the leader last
	Skipped []Node // control plane nodes without one
	Alarm   bool   // NOSPACE is raised
	Health  Health
}

// Defragmentable finds the members to defragment, or what stands in the way. It only reads.
func (c *Client) Defragmentable(ctx context.Context) (Defragmentation, error) {
	const what = "etcd is not defragmented"
	h := c.WithQuotas(ctx, c.Health(ctx))
	d := Defragmentation{Alarm: h.Raised(quorum.NoSpace), Health: h}
	if ctx.Err() != nil {
		return d, ctx.Err()
	}
	if h.Raised(quorum.Corrupt) {
		return d, c.RefuseAlarm(what, h)
	}
	for _, n := range h.Nodes {
		if h.Votes(n.Node) {
			d.Members = append(d.Members, n)
		} else {
			d.Skipped = append(d.Skipped, n)
		}
	}
	switch {
	case !h.Bootstrapped():
		return d, outcome.CannotTell(what+": no member answers", h.Describe(),
			advice.Sayf("`%s` says what helps", advice.Bastide("status", advice.Env)))
	case len(d.Members) == 0:
		return d, c.refusePause(h, h.Nodes[0].Node, what)
	}
	slices.SortStableFunc(d.Members, LeaderLast)
	for _, n := range d.Members {
		if h.CanPause(n.Node) != "" {
			return d, c.refusePause(h, n.Node, what)
		}
		if free, known := c.freeDisk(ctx, n.Node); known && free < uint64(n.DBInUse) {
			_, path := c.etcdVolume()
			return d, outcome.Refuse(what,
				fmt.Sprintf("%s has %d MiB left on its disk, and etcd writes a copy of %d MiB", n.Node, free>>20, n.DBInUse>>20),
				advice.Sayf("raise %s, run `%s`, and reboot the node as it says", path, advice.Up()))
		}
	}
	return d, nil
}

// freeDisk is the free space of the file system that has etcd's data.
func (c *Client) freeDisk(ctx context.Context, node string) (bytes uint64, known bool) {
	// After an error, the space is not known. A defragmentation that lacks space fails, and keeps the old file.
	_ = c.AskVoter(ctx, node, func(s *reach.Session) error {
		mounts, err := reach.Ask(ctx, s, s.Machine.Mounts)
		for _, m := range mounts.GetMessages() {
			for _, at := range m.GetStats() {
				if on := at.GetMountedOn(); at.GetSize() > 0 && (on == "/var/lib/etcd" || (on == "/var" && !known)) {
					bytes = at.GetAvailable()
					known = true
				}
			}
		}
		return err
	})
	return bytes, known
}

// Defragment rewrites the database of one member, and returns it as it is then. The member answers
// nothing meanwhile, so the others must have a quorum without it, and one of them leads.
func (c *Client) Defragment(ctx context.Context, node string, say func(text string)) (quorum.Space, error) {
	what := "etcd on " + node + " is not defragmented"
	before, err := c.AwaitRemovable(ctx, node, what)
	if err != nil {
		return quorum.Space{}, err
	}
	if before.Raised(quorum.Corrupt) {
		return quorum.Space{}, c.RefuseAlarm(what, before)
	}
	c.HandOver(ctx, node, before)
	say("defragmenting")
	err = c.AskVoter(ctx, node, func(s *reach.Session) error {
		call, cancel := context.WithTimeout(ctx, c.Reach.Limits.Etcd)
		defer cancel()
		_, err := s.Machine.EtcdDefragment(call, &emptypb.Empty{})
		return c.Reach.Clean(err)
	})
	if err != nil {
		return quorum.Space{}, outcome.Fail(what, "",
			advice.Sayf("etcd finishes what it began; when `%s` shows the member healthy, run the command again",
				advice.Bastide("status", advice.Env))).Because(err)
	}
	var after Health
	last := "no answer yet"
	err = c.Reach.Until(ctx, c.Reach.Limits.Etcd, func(ctx context.Context) (bool, error) {
		after = c.Health(ctx)
		if ctx.Err() != nil {
			return false, nil
		}
		if last = Lost(before, after, node); last == "" {
			return true, nil
		}
		say(last)
		return false, nil
	}, func(time.Duration) error {
		return outcome.Fail("etcd is not healthy after the defragmentation of "+node, last,
			advice.Sayf("no other member was begun; look at `%s`", c.Reach.Talosctl(node, "logs", "etcd")))
	})
	if err != nil {
		return quorum.Space{}, err
	}
	return c.WithQuotas(ctx, after).Of(node).Space(), nil
}
