package node

import (
	"slices"

	"bastide/internal/sim/hardware"
)

// tryHijack plays a pod that finds the node in maintenance mode. Pods have their nodes' addresses in the private
// network, so it comes from the address after this node's own. If it gets in, the node ends up in another cluster.
func (n *node) tryHijack() {
	if !n.live().PodHijack {
		return
	}
	if !slices.ContainsFunc(n.nics(), func(nic hardware.NIC) bool { return n.lets(nic.Address.Addr().Next(), apiPort) }) {
		n.console.printf("the firewall has turned away a pod of the private network")
		return
	}
	n.machine.mu.Lock()
	defer n.machine.mu.Unlock()
	n.machine.quirks.ForeignCert = true
}
