package talos

import (
	"strings"
	"time"
)

// stillStarts returns a function that says, during one wait, whether etcd may still be starting. Members that run and
// are too few for a quorum will never answer. They still get a short wait, because etcd may have fewer members than
// the file has nodes.
func (c *Cluster) stillStarts() func(EtcdHealth) bool {
	var since time.Time
	return func(h EtcdHealth) bool {
		if !h.tooFewRun() || since.IsZero() {
			since = time.Now()
		}
		return h.Starts() && (!h.tooFewRun() || time.Since(since) < c.limits.Election)
	}
}

// tooFewRun says that etcd runs on a minority of the nodes, and is about to start on no other.
func (h EtcdHealth) tooFewRun() bool {
	run := 0
	for _, n := range h.Nodes {
		switch {
		case strings.HasPrefix(n.Service, "Running"):
			run++
		case n.Service != "" && !n.empty && !n.left:
			return false
		}
	}
	return 2*run <= len(h.Nodes)
}
