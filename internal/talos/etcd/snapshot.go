package etcd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/siderolabs/talos/pkg/machinery/api/machine"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/transfer"
	"bastide/internal/talos/quorum"
	"bastide/internal/talos/reach"
)

// SnapshotSource says where a snapshot comes from.
type SnapshotSource struct {
	Node  string
	Index uint64 // what the member had applied of etcd's log before; the snapshot may not lack any of it
}

// Snapshot writes a snapshot of etcd's database, as a healthy voter sends it. It prefers a follower,
// because the leader has more to do.
func (c *Client) Snapshot(ctx context.Context, to io.Writer) (SnapshotSource, error) {
	health, err := c.agreed(ctx)
	if err != nil {
		return SnapshotSource{}, err
	}
	voters := slices.DeleteFunc(slices.Clone(health.Nodes), func(n Node) bool {
		return !health.Votes(n.Node) || slices.Contains(n.Alarms, quorum.Corrupt)
	})
	slices.SortStableFunc(voters, func(a, b Node) int { return cmp.Compare(leads(a), leads(b)) })
	if len(voters) == 0 && health.Raised(quorum.Corrupt) {
		return SnapshotSource{}, c.RefuseAlarm("no snapshot is taken, because it would hide the good ones", health)
	}
	if len(voters) == 0 {
		return SnapshotSource{}, outcome.CannotTell("could not take an etcd snapshot",
			"no control plane node has a healthy voter:\n"+health.Describe(),
			c.repairFirst(health))
	}
	from := SnapshotSource{Node: voters[0].Node}
	n, _ := c.Reach.Node(from.Node)
	s, err := c.Reach.Open(n)
	if err != nil {
		return from, err
	}
	defer s.Close()
	if from.Index, err = applied(ctx, s); err == nil {
		err = WriteSnapshot(ctx, s, to)
	}
	if err != nil {
		return from, outcome.Fail("could not take an etcd snapshot",
			fmt.Sprintf("%s: %s", n.Name, strings.TrimSpace(err.Error())),
			"run the command again").Because(err)
	}
	return from, nil
}

// agreed waits until all nodes list the same members. They differ for a moment when a node joins, as one does
// that an interrupted restore has reset.
func (c *Client) agreed(ctx context.Context) (h Health, err error) {
	err = c.Reach.Until(ctx, c.Reach.Limits.Patience, func(ctx context.Context) (bool, error) {
		switch h = c.Health(ctx); {
		case h.Divided != "":
			return false, c.RefuseDivided(h)
		case h.Split == "":
			return true, nil
		}
		return false, nil
	}, func(time.Duration) error {
		return outcome.CannotTell("could not take an etcd snapshot", h.Split,
			advice.Sayf("run the command again when `%s` shows a healthy etcd", advice.Bastide("status", advice.Env)))
	})
	return h, err
}

func leads(n Node) int {
	if n.Leader {
		return 1
	}
	return 0
}

// applied is the last entry of etcd's log that the member has applied.
func applied(ctx context.Context, s *reach.Session) (uint64, error) {
	st, err := reach.Ask(ctx, s, s.Machine.EtcdStatus)
	if err != nil {
		return 0, err
	}
	for _, m := range st.GetMessages() {
		return m.GetMemberStatus().GetRaftAppliedIndex(), nil
	}
	return 0, errors.New("etcd gives no status")
}

// WriteSnapshot has no time limit, because a database may have gigabytes. But a member that is silent for
// too long ends it.
func WriteSnapshot(ctx context.Context, s *reach.Session, to io.Writer) error {
	ctx, end := transfer.Show(ctx, "downloading a snapshot from etcd")
	defer end()
	ctx, watch := transfer.Start(ctx, s.Limits.Send)
	defer watch.Stop()
	stream, err := s.Machine.EtcdSnapshot(ctx, &machine.EtcdSnapshotRequest{})
	if err != nil {
		return watch.Explain(s.Clean(err))
	}
	for {
		data, err := stream.Recv()
		watch.Moved(len(data.GetBytes()))
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return watch.Explain(s.Clean(err))
		}
		if why := data.GetMetadata().GetError(); why != "" {
			return errors.New(why)
		}
		if _, err := to.Write(data.GetBytes()); err != nil {
			return err
		}
	}
}
