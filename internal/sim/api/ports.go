package api

import (
	"context"
	"net/http"
)

// portLister is a farm whose nodes have public addresses.
type portLister interface {
	Reachable(ctx context.Context) (map[string][]string, error)
}

// portsPage lists by node the Services and pods that answer a stranger.
func (r *Region) portsPage(w http.ResponseWriter, req *http.Request) {
	farm, is := r.opts.Machines.(portLister)
	if !is {
		http.Error(w, "only simulated nodes list their ports", http.StatusNotImplemented)
		return
	}
	found, err := farm.Reachable(req.Context())
	if err != nil {
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
		return
	}
	writeJSON(w, found)
}
