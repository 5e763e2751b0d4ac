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
	"bastide/internal/kube"
	"bastide/internal/plan/blueprint"
)

// These addresses are outside the estate, so verify sends no packet there. It reads from Cilium's tables what would
// happen to one.
var (
	metadataService = netip.AddrPortFrom(tenant.MetadataAddresses[0], 80)
	internet        = netip.MustParseAddrPort("192.0.2.1:443") // no host has it
)

// way is a destination that a tenant must not reach, such as the nodes or the database.
type way struct {
	name    tenant.Way
	targets []string       // addresses of the estate, with their ports
	owner   *checkedTenant // the other tenant, if the target is its pod
	unsent  netip.AddrPort // a target outside the estate: Cilium's tables are read for it, and no packet is sent
	unknown error          // why a target is missing
}

// addTarget adds the address of a host. If the host has none, the way cannot be judged.
func (w *way) addTarget(host string, at netip.Addr, port uint16) {
	if !at.IsValid() {
		w.unknown = &advisedError{host + " has no address", seeStatus}
		return
	}
	if target := netip.AddrPortFrom(at, port).String(); !slices.Contains(w.targets, target) {
		w.targets = append(w.targets, target)
	}
}

// ways lists what a tenant must not reach. It leaves out a way if the file opens its targets. The pod of other is the
// target for the way to other tenants.
func (r *run) ways(ctx context.Context, s, other *checkedTenant) (out []way) {
	for _, name := range tenant.Closed(r.Estate, s.namespace) {
		w := r.wayTo(ctx, name, s, other)
		if len(w.targets) > 0 || w.unsent.IsValid() || w.unknown != nil {
			out = append(out, w)
		}
	}
	return out
}

// wayTo finds the targets by which one way is tried.
func (r *run) wayTo(ctx context.Context, name tenant.Way, s, other *checkedTenant) way {
	w := way{name: name}
	closed := func(at netip.Addr, port uint16) bool {
		return !at.IsValid() || !tenant.Reaches(r.Estate, s.namespace, r.addresses.Database, netip.AddrPortFrom(at, port))
	}
	switch name {
	case tenant.Nodes:
		for _, node := range []string{s.server.Spec.NodeName, r.readyControlPlane()} {
			w.addTarget(node, r.addresses.Nodes[node], r.ports.kubelet)
		}
	case tenant.Kubernetes:
		r.addAPITargets(ctx, &w)
	case tenant.PrivateNetwork: // the load balancer is the only host there that is no node and always listens
		for _, port := range []uint16{r.ports.api, blueprint.TrustPort} {
			if closed(r.addresses.API, port) {
				w.addTarget("the load balancer", r.addresses.API, port)
				break
			}
		}
	case tenant.Database:
		if at := r.addresses.Database; closed(at.Addr(), at.Port()) {
			w.addTarget("the database", at.Addr(), at.Port())
		}
	case tenant.OtherPods:
		ordinary, err := r.server()
		w.unknown = err
		if err == nil {
			w.targets = []string{ordinary.address}
		}
	case tenant.OtherTenants:
		w.unknown = other.err
		if other.err == nil && !tenant.ReachesNamespace(r.Estate, s.namespace, other.namespace, int(r.ports.server)) {
			w.targets = []string{other.server.address}
			w.owner = other
		}
	case tenant.Metadata:
		w.unsent = metadataService
	case tenant.Internet:
		if closed(internet.Addr(), internet.Port()) {
			w.unsent = internet
		}
	}
	return w
}

// addAPITargets adds both addresses of the Kubernetes API: that of a control plane node, and that of its Service.
func (r *run) addAPITargets(ctx context.Context, w *way) {
	node := r.readyControlPlane()
	w.addTarget(node, r.addresses.Nodes[node], r.ports.api)
	var service core.Service
	err := r.api.Get(ctx, kube.Services.In("default").Named("kubernetes"), &service)
	if err != nil || len(service.Spec.Ports) == 0 {
		w.unknown = errors.Join(errors.New("the Service kubernetes was not read"), err)
		return
	}
	w.targets = append(w.targets, fmt.Sprintf("%s:%d", service.Spec.ClusterIP, service.Spec.Ports[0].Port))
}

// readyControlPlane is the first node of the control plane that is ready, or else the first.
func (r *run) readyControlPlane() string {
	all := r.Estate.Nodes()
	i := slices.IndexFunc(all, func(n estate.Node) bool {
		return n.Role == estate.RoleControlPlane && slices.ContainsFunc(r.nodes, func(k core.Node) bool {
			return k.Name == n.Name && takesPods(k)
		})
	})
	return all[max(0, i)].Name
}
