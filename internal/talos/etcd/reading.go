package etcd

import (
	"context"
	"sync"
	"time"

	"bastide/internal/talos/quorum"
)

// reading says only what the answers prove. A node that bastide cannot reach may still vote, so
// silence never counts as a lost quorum.
func (h Health) reading(at time.Time) quorum.Reading {
	r := quorum.Reading{At: at, State: quorum.Unknown, Text: "no node listed the members", Nodes: map[string]string{}}
	switch {
	case h.Split != "":
		r.Text = h.Split
	case h.Members.Has():
		r.State, r.Text = quorum.Held, h.Members.Sentence()
	case h.Leaderless():
		r.State, r.Text = quorum.Lost, "the members that answer see no leader"
	case len(h.Members) > 0:
		r.Text = h.Members.Sentence()
	case h.Untouched():
		r.State, r.Text = quorum.Unborn, "etcd waits for its bootstrap"
	}
	for _, n := range h.Nodes {
		r.Nodes[n.Node] = n.word()
	}
	return r
}

func (n Node) word() string {
	switch {
	case n.MemberID == 0:
		return "silent"
	case n.Learner:
		return "learner"
	case n.Problem != "":
		return "unhealthy"
	case n.Leader:
		return "leader"
	}
	return "voter"
}

// Watch asks etcd again and again until stop is called. Client.Quorum gets the answers.
func (c *Client) Watch(ctx context.Context) (stop func()) {
	ctx, cancel := context.WithCancel(ctx)
	var watching sync.WaitGroup
	watching.Go(func() {
		for {
			select {
			case <-ctx.Done():
				return
			case <-time.After(c.Reach.Limits.MaxPoll):
				c.Health(ctx)
			}
		}
	})
	return func() {
		cancel()
		watching.Wait()
	}
}
