package talos

import (
	"bastide/internal/talos/etcd"
	"bastide/internal/talos/health"
	"bastide/internal/talos/logs"
	"bastide/internal/talos/rekey"
)

// Etcd reads and maintains the cluster's etcd.
func (c *Cluster) Etcd() *etcd.Client {
	return &etcd.Client{Reach: &c.Reach, Quorum: c.quorum, Diagnose: c.diagnose, ResetCommand: c.resetCommand}
}

func (c *Cluster) health() *health.Checker {
	return &health.Checker{Reach: &c.Reach, Revived: &c.revived}
}

// Rekey does what a rotation of secrets needs inside the cluster.
func (c *Cluster) Rekey() *rekey.Client {
	versions := func(yield func(node, talos string) bool) {
		for _, s := range c.observed.sights {
			if !yield(s.node.Name, s.runs.talos) {
				return
			}
		}
	}
	return &rekey.Client{Reach: &c.Reach, Drainer: c.Drainer, Edge: &c.Edge, Tell: c.tell, Versions: versions}
}

// Logs collects what helps to find a fault.
func (c *Cluster) Logs() *logs.Collector { return &logs.Collector{Reach: &c.Reach} }
