package etcd

import (
	"context"
	"errors"
	"io"
	"strings"
	"time"

	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	"github.com/siderolabs/talos/pkg/machinery/constants"
	"google.golang.org/grpc/codes"

	"bastide/internal/outcome/advice"
	"bastide/internal/talos/reach"
)

// dataEntry is a file or folder in etcd's data directory.
type dataEntry struct {
	folder   bool
	modified time.Time // by the node's clock
}

// learnerMarker is a file of Talos 1.15 in that directory. It is no data of etcd.
const learnerMarker = ".talos-learner"

// etcdData lists etcd's data directory; deep includes all folders.
func etcdData(ctx context.Context, s *reach.Session, deep bool) ([]dataEntry, error) {
	return reach.Read(ctx, s, func(ctx context.Context) ([]dataEntry, error) {
		stream, err := s.Machine.List(ctx, &machine.ListRequest{Root: constants.EtcdDataPath, Recurse: deep})
		if err != nil {
			return nil, err
		}
		var entries []dataEntry
		for {
			info, err := stream.Recv()
			if errors.Is(err, io.EOF) {
				return entries, nil
			}
			if err != nil {
				return nil, err
			}
			if info.GetError() != "" {
				return nil, errors.New(info.GetError())
			}
			if name := info.GetRelativeName(); name != "." && name != "" && !strings.HasPrefix(name, learnerMarker) {
				entries = append(entries, dataEntry{info.GetIsDir(), time.Unix(info.GetModified(), 0)})
			}
		}
	})
}

// HasData looks into etcd's data directory, as Talos does before it bootstraps. If a Talos cannot list
// files, the state of its service decides.
func HasData(ctx context.Context, s *reach.Session) (bool, error) {
	entries, err := etcdData(ctx, s, false)
	switch {
	case err == nil:
		return len(entries) > 0, nil
	case reach.Code(err) == codes.Unimplemented, reach.Code(err) == codes.NotFound,
		strings.Contains(err.Error(), "no such file"):
		return false, nil
	}
	return false, err
}

// restartedSinceJoining says whether a node's member is older than its boot. Talos promotes a
// learner only in the start of etcd that added it, so a restart before that leaves it a learner.
// The snapshot with which it joined is the one file that etcd does not rewrite. Without an older
// file the answer is no.
func restartedSinceJoining(ctx context.Context, s *reach.Session) bool {
	entries, err := etcdData(ctx, s, true)
	if err != nil {
		return false
	}
	booted, err := bootTime(ctx, s)
	if err != nil {
		return false
	}
	for _, e := range entries {
		if !e.folder && e.modified.Before(booted) {
			return true
		}
	}
	return false
}

// bootTime is when the node booted, by its own clock.
func bootTime(ctx context.Context, s *reach.Session) (time.Time, error) {
	stat, err := reach.Ask(ctx, s, s.Machine.SystemStat)
	if err != nil {
		return time.Time{}, err
	}
	for _, m := range stat.GetMessages() {
		if m.GetBootTime() > 0 {
			return time.Unix(int64(m.GetBootTime()), 0), nil
		}
	}
	return time.Time{}, errors.New("the node did not say when it booted")
}

// JoinAnew deletes a node's data, so that it becomes a new member.
func (c *Client) JoinAnew(node string) advice.Advice {
	return advice.Sayf("let it join again; no vote and no data is lost: `%s`, then run `%s` again",
		c.ResetCommand(node), c.Reach.UpOrUpgrade())
}
