package maintain

import (
	"context"
	"slices"
	"time"

	"bastide/internal/command/etcd"
	"bastide/internal/command/maintain/round"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	talosetcd "bastide/internal/talos/etcd"
	"bastide/internal/talos/quorum"
)

// leastGain is what a defragmentation has to free, unless the quota is near.
const leastGain = 100 << 20

// defragment gives free pages back if that pays, and clears the alarm NOSPACE if all members have room then.
func defragment(ctx context.Context, r *round.Round) error {
	if !sizesKnown(r.Status.Etcd) {
		r.Unsure()
	}
	if r.Status.Etcd == nil {
		return nil
	}
	choose := worthDefragmenting(r.Estate, r.Now, r.Pod() == nil)
	if _, worth := choose(*r.Status.Etcd); !worth {
		return nil
	}
	alarm := r.Status.Etcd.Raised(quorum.NoSpace)
	if !r.May.Defragment {
		if !alarm && len(r.Status.Tight) == 0 { // those are problems
			r.Tell(problem.Problem{Cause: problem.EtcdFragmented, Subject: "etcd's free pages",
				What: "more than half of a database of etcd is free pages",
				Advice: advice.Sayf("run `%s`, or set maintenance.defragment in the file",
					advice.Bastide("etcd", "defrag", advice.Env))})
		}
		return nil
	}
	if r.Working && !alarm && len(r.Status.Tight) == 0 { // the member would pause until a snapshot has been sent
		return nil
	}
	what := "defragment etcd"
	if alarm {
		what += ", and clear the alarm NOSPACE"
	}
	do := withPatience(r, 5*time.Second, func(ctx context.Context, s operation.Env) error {
		done, err := etcd.DefragOnly(ctx, s, choose)
		if err == nil && len(done.Members) == 0 && !done.Disarmed {
			return round.ErrNothing
		}
		return err
	})
	_, err := r.Act(ctx, round.Defragment, what, do)
	return err
}

// sizesKnown says that each member of etcd has told the size of its database and its quota.
func sizesKnown(h *talosetcd.Health) bool {
	return h != nil && !slices.ContainsFunc(h.Nodes, func(n talosetcd.Node) bool {
		return n.Problem != "" || n.Quota == 0
	})
}

// worthDefragmenting chooses the members whose database would shrink enough. A member has nothing left to gain
// afterwards, so the next round does not choose it again. Only an admin can make the leader hand over first.
func worthDefragmenting(e *estate.Estate, now time.Time, handsOver bool) etcd.Choice {
	return func(h talosetcd.Health) (nodes []string, worth bool) {
		alarm := h.Raised(quorum.NoSpace)
		whole := len(h.Voters()) == len(h.Nodes) && !slices.ContainsFunc(h.Members, func(m quorum.Member) bool {
			return !m.Healthy
		})
		if h.Raised(quorum.Corrupt) || h.Split != "" || !h.Members.Has() || (!alarm && !whole) {
			return nil, false
		}
		for _, n := range h.Nodes {
			if n.Quota == 0 {
				continue
			}
			s := n.Space()
			gain := s.Size - s.InUse
			pays := (s.Tight() && gain >= s.Quota/10) ||
				(mayPause(e, now, h, n, handsOver) && gain >= max(leastGain, s.Size/2)) ||
				(alarm && !s.Room() && s.Defragmented().Room())
			switch {
			case pays && !slices.Contains(e.Frozen, n.Node) && (!alarm || s.Defragmented().Room()):
				nodes = append(nodes, n.Node)
			case alarm && !s.Room(): // only a larger quota helps, as status says
				return nil, false
			}
		}
		return nodes, len(nodes) > 0 || alarm
	}
}

// mayPause is false for a member that stays the leader, because it pauses the API. That one waits for the window, or
// until it has to.
func mayPause(e *estate.Estate, now time.Time, h talosetcd.Health, n talosetcd.Node, handsOver bool) bool {
	return (len(h.Members) > 1 && (handsOver || !n.Leader)) ||
		(e.Maintenance.Window != nil && e.Maintenance.Window.Open(now))
}

// space reports the databases that are still near their quota.
func space(_ context.Context, r *round.Round) error {
	if h := r.Status.Etcd; !sizesKnown(h) || h.Raised(quorum.NoSpace) { // a full one is not listed
		r.Unsure()
	}
	for _, p := range r.Status.Tight {
		r.Report(p)
	}
	return nil
}
