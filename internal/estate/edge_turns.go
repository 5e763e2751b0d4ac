package estate

import "slices"

// EdgeCheckPath is where the proxy tells Scaleway's name servers that its node serves, on port 80 and for any
// host. It answers with EdgeCheckText.
const (
	EdgeCheckPath = "/.well-known/bastide/ping"
	EdgeCheckText = "OK"
)

// EdgeTTL returns the time to live of the records that lead to the edge, in seconds. Clients keep the address of a
// lost node for that long, so records that point straight at nodes get the shortest one.
func (e *Estate) EdgeTTL() int {
	if e.DNS == nil || (e.Public() && e.Edge.Serves()) {
		return shortestTTL
	}
	return e.DNS.TTL
}

// atOnce returns how many nodes of a pool may reboot together. If DNS records lead to the pool as an edge, one of
// its nodes stays up, unless it has only one.
func (e *Estate) atOnce(p Pool) int {
	if e.Edge.On(p.Name) && (e.edgeRecordName() != "" || e.Edge.Serves()) {
		return min(p.MaxUnavailable, max(1, p.Count-1))
	}
	return p.MaxUnavailable
}

// EdgeHasOneNode reports whether the edge of a public estate can never have a second address. A health check of its
// DNS records would then have no other address to answer with.
func (e *Estate) EdgeHasOneNode() bool {
	nodes := 0
	for _, n := range e.Nodes() {
		if e.Edge.On(n.Pool) {
			nodes++
		}
	}

	canGrow := slices.ContainsFunc(e.Pools, func(p Pool) bool { return p.Autoscaled() && e.Edge.On(p.Name) })
	return e.Public() && nodes == 1 && !canGrow
}
