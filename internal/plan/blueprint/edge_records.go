package blueprint

import (
	"maps"
	"slices"
	"strings"

	"bastide/internal/estate"
)

// edgeRecords adds the names of the edge. In a public estate they lead to nodes, so they come after the cluster
// and the proxy.
func (b *builder) edgeRecords() {
	if b.e.Edge.Serves() {
		b.g.EdgeTargets = b.edgeAddresses(EdgeAddressStep(b.e))
	}
	d := b.e.DNS
	if d == nil {
		return
	}
	zone := canonicalName(d.Zone)
	hosts := map[string]bool{}
	if d.Edge != "" {
		hosts[RecordName(d.Edge, zone)] = false
	}
	for _, h := range b.e.Edge.ZoneHosts() {
		hosts[canonicalName(h.Name)] = true
	}
	for _, name := range slices.Sorted(maps.Keys(hosts)) {
		if _, added := b.g.Step(ID(KindDNSRecord, name)); added { // for an add-on that needs it
			continue
		}
		spec := DNSRecord{Zone: zone, Type: "A", TTL: b.e.EdgeTTL(), Host: hosts[name],
			Targets: b.edgeAddresses(ID(KindEdgeIP, b.name("edge")))}
		if !b.e.Public() {
			b.record(name, spec)
			continue
		}
		for _, n := range b.e.Nodes() {
			if b.e.Edge.On(n.Pool) {
				spec.Nodes = append(spec.Nodes, n.Name)
			}
		}
		if b.e.Edge.Serves() && b.e.Edge.Proxy != estate.ProxyCilium && !b.e.EdgeHasOneNode() {
			spec.Check = "http://" + strings.Replace(name, "*", "any", 1) + estate.EdgeCheckPath
		}
		needs := []string{ID(KindKubernetesNodes, b.e.Name)}
		if proxy, has := b.g.Step(ID(KindAddOn, estate.EdgeName)); has && b.e.Edge.Serves() {
			needs = append(needs, proxy.ID)
		}
		b.record(name, spec, needs...)
	}
}

// EdgeRecords are the steps of the records that lead to nodes of the edge.
func (g *Graph) EdgeRecords() []Step {
	return slices.DeleteFunc(slices.Clone(g.Steps), func(s Step) bool { return len(s.EdgeNodes()) == 0 })
}

// EdgeNodes are the nodes of the edge to which a record leads. Other steps have none.
func (s Step) EdgeNodes() []string {
	r, _ := s.Spec.(DNSRecord)
	return r.Nodes
}
