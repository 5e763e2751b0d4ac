package fabric

import (
	"net"
	"net/netip"
)

// Status gives the HTTP status with which a port answers every request.
type Status func() int

// ListenWithStatus is Listen for an HTTP server whose answer Check can tell.
func (f *Fabric) ListenWithStatus(network string, addr netip.Addr, port int, status Status) (net.Listener, error) {
	l, err := f.Listen(network, addr, port)
	if err == nil {
		f.listening.Store(l.Addr().String(), status)
	}
	return l, err
}

// SetListening tells Check whether a child process is known to listen at a target of Serve.
func (f *Fabric) SetListening(target string, listens bool) {
	if listens {
		f.listening.Store(target, Status(nil))
	} else {
		f.listening.Delete(target)
	}
}

// Check tells a health check what Dial would find, without the cost of a connection. If open is true, a known
// listener takes the connection now, and status is its Status, if it has one. Otherwise only Dial can tell.
func (f *Fabric) Check(network string, from, to netip.Addr, port int) (status Status, open bool) {
	a, b := host{network, from}, host{network, to}
	f.mu.Lock()
	reached := f.passes(a, b) && f.real[b] == nil
	target, let := f.services[endpoint{b, port}], f.filters[b]
	f.mu.Unlock()

	found, _ := f.listening.Load(target)
	status, open = found.(Status)
	return status, open && reached && (let == nil || let(from, port))
}
