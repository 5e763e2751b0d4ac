package node

import "bastide/internal/sim/fabric"

// fallSilent makes the public addresses of a node that goes off drop connections.
func fallSilent(n *node) {
	m := n.machine
	for _, p := range n.places() {
		if p.network != fabric.Public {
			continue
		}

		n.farm.opt.Fabric.Silence(p.addr, apiPort)
		m.mu.Lock()
		m.silent = append(m.silent, p.addr)
		m.mu.Unlock()
	}
}

// release switches the machine off and frees its public ports, because a rescue system or another server may get its
// addresses.
func (m *instance) release() {
	m.powerOff(errPoweredOff)

	m.mu.Lock()
	silent := m.silent
	m.silent = nil
	m.mu.Unlock()
	for _, addr := range silent {
		m.farm.opt.Fabric.EndSilence(addr)
	}
}
