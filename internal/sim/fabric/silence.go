package fabric

import (
	"net/netip"
)

// Silence makes a public address drop new connections, as that of a machine without power does, until HostUp or
// EndSilence. This machine refuses connections to a closed port, so the fabric keeps the open ports of the address, and
// opens the given one too.
func (f *Fabric) Silence(addr netip.Addr, port int) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.silent[addr] != nil {
		return
	}

	h := host{Public, addr}
	if e := (endpoint{h, port}); f.open[e] == nil {
		_ = f.publish(e) // if another program has the port, the others still fall silent
	}
	for e, l := range f.open {
		if e.host == h {
			dropPackets(l)
			f.silent[addr] = append(f.silent[addr], l)
			delete(f.open, e)
		}
	}
}

// EndSilence closes the ports that Silence has kept.
func (f *Fabric) EndSilence(addr netip.Addr) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, l := range f.silent[addr] {
		_ = l.Close()
	}
	delete(f.silent, addr)
}
