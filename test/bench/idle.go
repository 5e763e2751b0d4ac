package main

import (
	"context"
	"time"
)

// idleWindow is how long an idle region is watched. Linux counts processor time in hundredths of a second.
const idleWindow = 40 * time.Second

// idleLoad is the share of one core that a region uses while no command runs.
type idleLoad struct {
	own float64 // of the region's own process
	all float64 // with etcd and the programs of Kubernetes
}

// measureIdle watches the region for idleWindow.
func (s *scene) measureIdle(ctx context.Context) (idleLoad, error) {
	pid := s.Access.PID
	began := time.Now()
	own := ownCPU(pid)
	all := treeCPU(pid)

	select {
	case <-time.After(idleWindow):
	case <-ctx.Done():
		return idleLoad{}, ctx.Err()
	}

	took := time.Since(began).Seconds()
	return idleLoad{own: (ownCPU(pid) - own).Seconds() / took, all: (treeCPU(pid) - all).Seconds() / took}, nil
}
