package tenant

import (
	"maps"
	"net/netip"
	"reflect"
	"slices"

	"github.com/siderolabs/talos/pkg/machinery/constants"
	networking "k8s.io/api/networking/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/estate"
)

// Cilium adds up what all policies allow, and a denial wins over that sum. So each closed way is denied by name,
// and no NetworkPolicy of a tenant opens it.
//
// Cilium has no selector for "the same namespace". Each namespace of the file has a policy of its own. The others share
// one, which neither allows nor denies traffic among them: OwnNamespace allows it, and admission refuses anything
// wider.

// Cilium gives each pod these labels, and drops those of the same names that the pod has itself.
const (
	namespaceKey = "k8s:io.kubernetes.pod.namespace"
	tenantKey    = "k8s:io.cilium.k8s.namespace.labels." + estate.TenantLabel
)

var (
	ofTenant   = label(tenantKey, metav1.LabelSelectorOpExists)
	ofNoTenant = label(tenantKey, metav1.LabelSelectorOpDoesNotExist)
)

func in(namespaces ...string) metav1.LabelSelectorRequirement {
	return label(namespaceKey, metav1.LabelSelectorOpIn, namespaces...)
}

func notIn(namespaces ...string) metav1.LabelSelectorRequirement {
	if len(namespaces) == 0 {
		return label(namespaceKey, metav1.LabelSelectorOpExists)
	}
	return label(namespaceKey, metav1.LabelSelectorOpNotIn, namespaces...)
}

// networkPolicies returns Cilium's policies for tenants: one common to all, one shared by the tenants that the file
// does not list, and one for each tenant that it lists.
func networkPolicies(e *estate.Estate, database netip.AddrPort) []ciliumPolicy {
	others := ciliumSpec{
		Description: "for tenants that the file does not list", Subject: pods(ofTenant, notIn(e.Tenants.Names()...)),
	}
	out := []ciliumPolicy{
		newPolicy(prefix, common()), newPolicy(ownPolicyName(e, ""), confine(others, e, e.Tenants.Of(""), database)),
	}
	for _, name := range e.Tenants.Names() {
		own := ciliumSpec{Description: "for the tenant " + name, Subject: pods(in(name))}
		out = append(out, newPolicy(ownPolicyName(e, name), confine(own, e, e.Tenants.Of(name), database)))
	}
	return out
}

// NetworkPolicyNames are those of Cilium's policies that confine a tenant.
func NetworkPolicyNames(e *estate.Estate, namespace string) []string {
	return []string{prefix, ownPolicyName(e, namespace)}
}

func ownPolicyName(e *estate.Estate, namespace string) string {
	if slices.Contains(e.Tenants.Names(), namespace) {
		return "bastide-tenant." + namespace
	}
	return prefix + ".others"
}

// common returns the rules for all tenants. They do not depend on the file, so they keep all ways closed while a
// namespace moves from one policy to another.
func common() ciliumSpec {
	s := ciliumSpec{Description: "for all tenants", Subject: pods(ofTenant),
		Ingress:     []ingress{{Entities: []string{"host"}}}, // the kubelet's probes
		IngressDeny: []ingress{{Entities: []string{"world", "health", "init", "unmanaged"}}}}
	system := in(metav1.NamespaceSystem)
	s.open(egress{Pods: []selector{pods(system, label("k8s:k8s-app", metav1.LabelSelectorOpIn, "kube-dns"))}},
		opening{ports: []port{{tcp, 53}, {udp, 53}}})
	var ranges []cidrSet
	for _, r := range append([]netip.Prefix{estate.LinkLocal}, allIPv6...) {
		ranges = append(ranges, cidrSet{CIDR: r})
	}
	s.EgressDeny = append(s.EgressDeny,
		egress{Pods: []selector{pods(system, label("k8s:k8s-app", metav1.LabelSelectorOpNotIn, "kube-dns"))}},
		egress{Entities: []string{"health", "init", "unmanaged", "ingress"}},
		egress{Ranges: ranges})
	return s
}

// confine adds the rules of a tenant to a policy. A tenant without a name stands for all tenants that the file does
// not list.
func confine(s ciliumSpec, e *estate.Estate, t estate.Tenant, database netip.AddrPort) ciliumSpec {
	s.toPods(e, t)
	s.toNodes(e, t)
	s.toRanges(e, regions(e, t, database))
	s.fromPods(e, t)
	s.fromProxies(e)
	return s
}

// podsOutside selects the pods that are neither in the tenant's namespace nor in those of friends. For the tenants
// that the file does not list, it leaves out the pods of all such tenants, because they share one policy.
func podsOutside(e *estate.Estate, t estate.Tenant, friends []string) []selector {
	if t.Name != "" {
		return []selector{pods(notIn(append(friends, t.Name)...))}
	}
	out := []selector{pods(ofNoTenant, notIn(friends...))}
	listed := slices.DeleteFunc(e.Tenants.Names(), func(name string) bool { return slices.Contains(friends, name) })
	if len(listed) > 0 {
		out = append(out, pods(in(listed...)))
	}
	return out
}

// toPods lets a tenant reach its own namespace and those that the file opens to it, and denies other pods. It
// leaves kube-system to common, which allows only DNS there.
func (s *ciliumSpec) toPods(e *estate.Estate, t estate.Tenant) {
	if t.Name != "" {
		s.allow(egress{Pods: []selector{pods(in(t.Name))}}, opening{all: true})
	}
	open := namespaces(e, t)
	friends := slices.Sorted(maps.Keys(open))
	for _, name := range friends {
		s.open(egress{Pods: []selector{pods(in(name))}}, open[name])
	}
	s.denyBut(egress{Pods: podsOutside(e, t, append(friends, metav1.NamespaceSystem))}, opening{})
}

// toNodes adds the rules for traffic to nodes. They name Cilium's entities, because no range of addresses matches a
// node. A control plane node is both remote-node and kube-apiserver.
func (s *ciliumSpec) toNodes(e *estate.Estate, t estate.Tenant) {
	var web, api opening
	if t.Allows(estate.ToEdge) && e.Public() {
		web = proxyPorts
	}
	if t.Allows(estate.ToKubernetes) {
		api = tcpPorts(constants.DefaultControlPlanePort)
	}
	s.allow(egress{Entities: []string{"host", "remote-node"}}, web)
	s.allow(egress{Entities: []string{"kube-apiserver"}}, api)
	s.denyBut(egress{Entities: []string{"host"}}, web)
	s.denyBut(egress{Entities: []string{"remote-node", "kube-apiserver"}}, web.and(api))
}

// toRanges writes one rule for all regions with the same opening.
func (s *ciliumSpec) toRanges(e *estate.Estate, all []region) {
	for len(all) > 0 {
		var to egress
		open := all[0].open
		all = slices.DeleteFunc(all, func(r region) bool {
			same := reflect.DeepEqual(r.open, open)
			if same {
				to.Ranges = append(to.Ranges, cidrSet{r.prefix, r.except})
			}
			return same
		})
		s.open(to, open)
		shut := slices.DeleteFunc(guardedNodePorts(e), func(p port) bool { return slices.Contains(open.ports, p) })
		if open.all && len(shut) > 0 {
			s.EgressDeny = append(s.EgressDeny, to.on(onePortRanges(shut)))
		}
	}
}

// fromPods adds the rules for traffic from pods. It admits whole namespaces, because the sender's own policy limits
// the ports.
func (s *ciliumSpec) fromPods(e *estate.Estate, t estate.Tenant) {
	friends := slices.Clone(t.AllowFrom)
	if e.Edge.Serves() && !e.Public() && e.Edge.Proxy != estate.ProxyCilium {
		friends = append(friends, estate.EdgeNamespace)
	}
	opensIt := func(sender string) bool { return !namespaces(e, e.Tenants.Of(sender))[t.Name].closed() }
	for _, name := range e.Tenants.Names() {
		if name == t.Name || opensIt(name) {
			friends = append(friends, name)
		}
	}
	var admitted []selector
	if len(friends) > 0 {
		admitted = append(admitted, pods(in(friends...)))
	}
	denied := podsOutside(e, t, friends)
	if opensIt("") { // to all tenants
		admitted = append(admitted, pods(ofTenant))
		denied = []selector{pods(ofNoTenant, notIn(friends...))}
	}
	if len(admitted) > 0 {
		s.Ingress = append(s.Ingress, ingress{Pods: admitted})
	}
	s.IngressDeny = append(s.IngressDeny, ingress{Pods: denied})
}

// fromProxies admits the proxies that Cilium does not see as pods, if the estate has them, and denies them
// otherwise. These are Cilium's own proxy, and proxies in the host network of the edge's nodes.
func (s *ciliumSpec) fromProxies(e *estate.Estate) {
	for _, from := range []struct {
		entity string
		open   bool
	}{{"ingress", e.CiliumGateways()}, {"remote-node", e.Public() && (len(e.Edge.Pools) > 0 || e.Edge.OnControlPlane)}} {
		rule := ingress{Entities: []string{from.entity}}
		if from.open {
			s.Ingress = append(s.Ingress, rule)
		} else {
			s.IngressDeny = append(s.IngressDeny, rule)
		}
	}
}

// OwnNamespace lets the pods of a tenant that the file does not list reach each other.
func OwnNamespace(namespace string) *networking.NetworkPolicy {
	own := []networking.NetworkPolicyPeer{{PodSelector: &metav1.LabelSelector{}}}
	return &networking.NetworkPolicy{
		TypeMeta:   metav1.TypeMeta{APIVersion: "networking.k8s.io/v1", Kind: "NetworkPolicy"},
		ObjectMeta: metav1.ObjectMeta{Name: "own-namespace", Namespace: namespace},
		Spec: networking.NetworkPolicySpec{
			Ingress: []networking.NetworkPolicyIngressRule{{From: own}},
			Egress:  []networking.NetworkPolicyEgressRule{{To: own}},
		},
	}
}
