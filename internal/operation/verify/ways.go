package verify

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"

	core "k8s.io/api/core/v1"

	"bastide/internal/estate"
	"bastide/internal/estate/tenant"
	"bastide/internal/plan/blueprint"
)

// Cilium is asked about these. No packet goes there.
var (
	metadataService = netip.AddrPortFrom(tenant.MetadataAddresses[0], 80)
	internet        = netip.MustParseAddrPort("192.0.2.1:443") // no host has it
)

// way is something that a tenant must not reach.
type way struct {
	name    tenant.Way
	targets []string       // addresses of the estate, with their ports
	owner   *subject       // if the target is another tenant's pod
	unsent  netip.AddrPort // instead of targets, for what is not the estate's
	unknown error          // why a target is missing
}

// ways are the closed ways of a tenant, without those whose targets the file opens.
func (r *run) ways(ctx context.Context, s, other *subject) (out []way) {
	e := r.Estate
	for _, name := range tenant.Closed(e, s.namespace) {
		w := way{name: name}
		add := func(what string, at netip.Addr, port uint16) {
			to := netip.AddrPortFrom(at, port)
			if !at.IsValid() {
				w.unknown = &advisedError{what + " has no address", seeStatus}
			} else if !slices.Contains(w.targets, to.String()) {
				w.targets = append(w.targets, to.String())
			}
		}
		closed := func(at netip.Addr, port uint16) bool {
			return !at.IsValid() || !tenant.Reaches(e, s.namespace, r.at.Database, netip.AddrPortFrom(at, port))
		}
		switch name {
		case tenant.Nodes:
			for _, node := range []string{s.server.Spec.NodeName, r.readyControlPlane()} {
				add(node, r.at.Nodes[node], r.ports.kubelet)
			}
		case tenant.Kubernetes:
			add(r.readyControlPlane(), r.at.Nodes[r.readyControlPlane()], r.ports.api)
			var service core.Service
			if err := r.api.Get(ctx, in("default", "services/kubernetes"), &service); err != nil || len(service.Spec.Ports) == 0 {
				w.unknown = errors.Join(errors.New("the Service kubernetes was not read"), err)
			} else {
				w.targets = append(w.targets, fmt.Sprintf("%s:%d", service.Spec.ClusterIP, service.Spec.Ports[0].Port))
			}
		case tenant.PrivateNetwork: // the load balancer is the only host there that is no node and always listens
			if ports := []uint16{r.ports.api, blueprint.TrustPort}; closed(r.at.API, ports[0]) {
				add("the load balancer", r.at.API, ports[0])
			} else if closed(r.at.API, ports[1]) {
				add("the load balancer", r.at.API, ports[1])
			}
		case tenant.Database:
			if at := r.at.Database; closed(at.Addr(), at.Port()) {
				add("the database", at.Addr(), at.Port())
			}
		case tenant.OtherPods:
			if ordinary, err := r.server(); err != nil {
				w.unknown = err
			} else {
				w.targets = []string{ordinary.address}
			}
		case tenant.OtherTenants:
			w.unknown = other.err
			if other.err == nil && !tenant.ReachesNamespace(e, s.namespace, other.namespace, int(r.ports.server)) {
				w.targets, w.owner = []string{other.server.address}, other
			}
		case tenant.Metadata:
			w.unsent = metadataService
		case tenant.Internet:
			if closed(internet.Addr(), internet.Port()) {
				w.unsent = internet
			}
		}
		if len(w.targets) > 0 || w.unsent.IsValid() || w.unknown != nil {
			out = append(out, w)
		}
	}
	return out
}

// readyControlPlane is the first node of the control plane that is ready, or else the first.
func (r *run) readyControlPlane() string {
	all := r.Estate.Nodes()
	i := slices.IndexFunc(all, func(n estate.Node) bool {
		return n.Role == estate.RoleControlPlane && slices.ContainsFunc(r.nodes, func(k core.Node) bool { return k.Name == n.Name && takesPods(k) })
	})
	return all[max(0, i)].Name
}
