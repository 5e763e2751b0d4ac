package etcd

import (
	"strings"
	"time"
)

// StillStarts returns a function that says, during one wait, whether etcd may still be starting. Members that run and
// are too few for a quorum will never answer. They still get a short wait, because etcd may have fewer members than
// the file has nodes.
func (c *Client) StillStarts() func(Health) bool {
	var since time.Time
	return func(h Health) bool {
		if !h.tooFewRun() || since.IsZero() {
			since = time.Now()
		}
		return h.Starts() && (!h.tooFewRun() || time.Since(since) < c.Reach.Limits.Election)
	}
}

// tooFewRun says that etcd runs on a minority of the nodes, and is about to start on no other.
func (h Health) tooFewRun() bool {
	run := 0
	for _, n := range h.Nodes {
		switch {
		case strings.HasPrefix(n.Service, "Running"):
			run++
		case n.mayStart():
			return false
		}
	}
	return 2*run <= len(h.Nodes)
}
