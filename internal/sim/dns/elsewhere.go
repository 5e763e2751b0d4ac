package dns

import (
	"net/http"
	"net/netip"
	"sync"
)

// Elsewhere stands for all DNS providers other than Scaleway.
type Elsewhere struct {
	mu      sync.Mutex
	records map[string][]Record
}

// Zone returns the records that a user has set for a name.
func (e *Elsewhere) Zone(name string) (records []Record, found bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	return e.records[name], len(e.records[name]) > 0
}

// ServeHTTP replaces the records of ?name=. Each ?to= is an address, or a name for a CNAME record.
func (e *Elsewhere) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	name := canonical(req.URL.Query().Get("name"))
	if name == "" {
		http.Error(w, "the name is missing; write ?name=NAME&to=ADDRESS", http.StatusBadRequest)
		return
	}
	var records []Record
	for _, to := range req.URL.Query()["to"] {
		r := Record{Name: name, Type: "A", Data: to, TTL: 60}
		if address, err := netip.ParseAddr(to); err != nil {
			r.Type = "CNAME"
		} else if address.Is6() {
			r.Type = "AAAA"
		}
		records = append(records, r)
	}
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.records == nil {
		e.records = map[string][]Record{}
	}
	e.records[name] = records
}
