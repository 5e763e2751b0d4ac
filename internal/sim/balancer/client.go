package balancer

import (
	"io"
	"net/http"
	"net/netip"
	"strings"
)

// ServeHTTP takes the address from which this machine's clients seem to come at public load balancers.
func (s *Set) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	text, _ := io.ReadAll(io.LimitReader(req.Body, 100)) // what is cut short is no address
	address, err := netip.ParseAddr(strings.TrimSpace(string(text)))
	if err != nil {
		http.Error(w, "the body has to be an address, such as 203.0.113.20", http.StatusBadRequest)
		return
	}
	s.client.Store(&address)
	w.WriteHeader(http.StatusNoContent)
}

// clientAt is where the clients of a place appear to come from.
func (s *Set) clientAt(at place) netip.Addr {
	if at.network != "" {
		return at.addr
	}
	if named := s.client.Load(); named != nil {
		return *named
	}
	return s.Client
}
