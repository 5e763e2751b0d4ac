package estate

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"time"

	"k8s.io/apimachinery/pkg/util/validation"
)

// maxAllowedPorts limits the ports of one rule to keep Cilium's tables small, because each open port splits a range
// of denied ones.
const maxAllowedPorts = 16

// LinkLocal is the range of Scaleway's metadata service and of the DNS server on each node.
var LinkLocal = netip.MustParsePrefix("169.254.0.0/16")

// The namespaces of Kubernetes and of bastide's add-ons. None can be a tenant's.
var (
	SystemNamespaces = slices.Concat([]string{"default"}, chartAddonNamespaces(),
		[]string{"cilium-secrets", ArgoCDName, EdgeNamespace})
	SystemPrefix = "kube-"
)

func (s *source) validateTenants(e *Estate) {
	t := e.Tenants
	if t == nil {
		return
	}
	if !e.Addons.Cilium.On() {
		s.refuse("tenants", "needs Cilium, which is off", "its policies keep their pods from reaching everything",
			"set addons.cilium.enabled to true, which takes over a running Cilium; a cluster with flannel cannot change")
	}
	if !e.Addons.Sandbox.On() {
		s.refuse("addons.sandbox.enabled", "is false", "the pods of tenants need its RuntimeClasses", "remove the line")
	}
	s.oneOf("tenants.runtime", t.Runtime, runtimes, "bastide knows these two sandboxes")
	s.validateTenantPools(e)
	s.validateDrainTimeout(t)
	s.validatePriorityClasses(t.PriorityClasses)
	s.validateQuotas(t)
	validateProvisioners(s, t)
	e.passedOver = append(e.passedOver, s.doubts...)
	s.validateWays(e, "tenants", Tenant{Allow: t.Allow, AllowFrom: t.AllowFrom})
	sameNames(s, "tenants.namespaces", t.Namespaces, func(n Tenant) string {
		return n.Name
	}, "a namespace has one set of rules", "join the two")
	for i, n := range t.Namespaces {
		path := indexed("tenants.namespaces", i)
		if n.Name != "" && s.validNamespace(path+".name", n.Name) &&
			(slices.Contains(SystemNamespaces, n.Name) || strings.HasPrefix(n.Name, SystemPrefix)) {
			s.refuse(path+".name", quoted(n.Name)+" is a namespace of the system",
				"its programs do not work in a sandbox, and a tenant must not have their rights",
				"choose another name")
		}
		s.validateWays(e, path, n)
		s.validateTenantPeople(e, path, n)
		s.validateTenantGroups(path+".groups", n.Groups)
	}
}

func (s *source) validateTenantPools(e *Estate) {
	t := e.Tenants
	s.noRepeat("tenants.pools", t.Pools)
	if s.silenced("pools") {
		return
	}
	var names []string
	for i, p := range e.Pools {
		names = append(names, p.Name)
		if _, has := p.Labels[TenantNodeLabel]; has {
			s.refuse(keyed(indexed("pools", i)+".labels", TenantNodeLabel), "is a reserved label",
				"bastide sets it on the nodes of tenants.pools", "remove it")
		}
	}
	extension, known := runtimeExtensions[t.Runtime]
	for i, name := range t.Pools {
		path := indexed("tenants.pools", i)
		at := slices.Index(names, name)
		switch {
		case at < 0:
			s.refuse(path, quoted(name)+" is not a pool", "tenants run on workers of the file",
				suggest(name, names, "write one of the pools' names"))
		case known && !e.Has(name, extension):
			s.refuse(path, fmt.Sprintf("the pool %s has no %s", quoted(name), extension),
				"the pods of tenants would never start there",
				"add extensions: ["+extension+"] to the pool")
		case t.Runtime == RuntimeKata && e.Pools[at].Labels[KVMLabel] != "yes":
			s.refuse(path, fmt.Sprintf("the pool %s has no label %s", quoted(name), KVMLabel),
				"Kata needs /dev/kvm, and its pods wait for a node with that label",
				`if the pool's type has /dev/kvm, add labels: {`+KVMLabel+`: "yes"} to the pool`)
		}
	}
}

// longestDrainTimeout keeps an upgrade of a few nodes within a night.
const longestDrainTimeout = time.Hour

func (s *source) validateDrainTimeout(t *Tenants) {
	const path = "tenants.drainTimeout"
	if t.DrainTimeout != "" && (t.Drain() < time.Second || t.Drain() > longestDrainTimeout) {
		s.refuse(path, quoted(t.DrainTimeout)+" is not a time from 1s to 1h",
			"the drain of each node waits that long for the pods of tenants",
			"write a number and s, m or h, such as 5m, or never")
	}
}

func (s *source) validatePriorityClasses(names []string) {
	const path = "tenants.priorityClasses"
	s.noRepeat(path, names)
	for i, name := range names {
		here := indexed(path, i)
		switch {
		case len(validation.IsDNS1123Subdomain(name)) > 0:
			s.refuse(here, quoted(name)+" cannot be a PriorityClass",
				"a class has small letters, digits, dashes and dots, and there is no wildcard",
				"name each class, such as batch")
		case strings.HasPrefix(name, "system-"):
			s.refuse(here, quoted(name)+" is for the cluster's own programs",
				"a tenant's pod would push those off their nodes", "remove it")
		}
	}
}

func (s *source) validateTenantPeople(e *Estate, tenantPath string, t Tenant) {
	path := tenantPath + ".people"
	s.noRepeat(path, t.People)
	if s.silenced("people") {
		return
	}
	var names []string
	for _, p := range e.People {
		names = append(names, p.Name)
	}
	for i, name := range t.People {
		here := indexed(path, i)
		switch at := slices.Index(names, name); {
		case at < 0:
			s.refuse(here, quoted(name)+" is not one of people", "bastide binds a person by their key",
				suggest(name, names, "add them to people with their name and keys, or remove the name"))
		case e.People[at].Admin():
			s.refuse(here, quoted(name)+" is an admin", "an admin works in every namespace, so this would limit nothing",
				"remove the name here, or their role in people")
		case len(e.People[at].Groups) > 0:
			s.refuse(here, quoted(name)+" has groups", "such a person has only the rights of their groups",
				"remove their groups in people, or name one of those in "+tenantPath+".groups instead")
		}
	}
}

func (s *source) validateTenantGroups(path string, groups []string) {
	s.noEmpty(path, groups, "a group such as oidc:acme")
	s.noRepeat(path, groups)
	for i, group := range groups {
		switch owner, _, _ := strings.Cut(group, ":"); {
		case !strings.Contains(group, ":"):
		case owner == "system" || owner == "kubeadm":
			s.refuse(indexed(path, i), quoted(group)+" belongs to Kubernetes",
				"it would let in nodes, other tenants' pods, or everybody",
				"write a group of your own")
		case owner == "bastide":
			s.refuse(indexed(path, i), quoted(group)+" belongs to bastide", "such groups hold the rights of single people",
				"name the person in the tenant's people")
		}
	}
}

func (s *source) validNamespace(path, name string) bool {
	if namespaceName.MatchString(name) {
		return true
	}
	s.refuse(path, quoted(name)+" cannot be a namespace", "Kubernetes refuses the name",
		"write at most 63 lower-case letters, digits and dashes")
	return false
}

// validateWays checks what is opened for all tenants, or for one.
func (s *source) validateWays(e *Estate, path string, t Tenant) {
	s.noRepeat(path+".allowFrom", t.AllowFrom)
	for i, name := range t.AllowFrom {
		if here := indexed(path+".allowFrom", i); s.validNamespace(here, name) && slices.Contains(e.Tenants.Names(), name) {
			s.refuse(here, quoted(name)+" is a tenant", "only its own allow lets its pods out",
				"remove it, and give that tenant allow: [{namespace: NAME}]")
		}
	}
	for i, a := range t.Allow {
		s.validateAllow(e, indexed(path+".allow", i), a)
	}
}

func (s *source) validateAllow(e *Estate, path string, a Allow) {
	named := 0
	for _, has := range []bool{a.To != "", a.Namespace != "", a.CIDR.IsValid()} {
		if has {
			named++
		}
	}
	if named != 1 {
		if !s.silenced(path+".to") && !s.silenced(path+".namespace") && !s.silenced(path+".cidr") {
			s.refuse(path, fmt.Sprintf("names %d destinations", named), "a rule has one",
				"write one of to, namespace and cidr, such as {to: database}")
		}
		return
	}
	offered := slices.DeleteFunc(slices.Clone(allowTargets), func(to string) bool { // the hint names what the file has
		return to != a.To &&
			((to == ToDatabase && e.Services.Postgres == nil) ||
				(to == ToEdge && (!e.Edge.Serves() || e.Edge.Proxy == ProxyCilium)))
	})
	s.oneOf(path+".to", a.To, offered, "it names a part of the estate")
	switch {
	case a.To == ToDatabase && e.Services.Postgres == nil:
		s.refuse(path+".to", "names a database that the file does not have", "there is no address to open",
			"add services.postgres, or remove the rule")
	case a.To == ToEdge && (!e.Edge.Serves() || e.Edge.Proxy == ProxyCilium):
		s.refuse(path+".to", "needs edge.hosts with the proxy traefik", "bastide knows only where that proxy listens",
			"add edge.hosts, or remove the rule")
	case a.To != "" && len(a.Ports) > 0:
		s.refuse(path+".ports", "does not go with to", "bastide knows those ports", "remove ports")
	case a.Namespace != "" && s.validNamespace(path+".namespace", a.Namespace) && a.Namespace == "kube-system":
		s.refuse(path+".namespace", "is kube-system", "its pods run the cluster; tenants reach its DNS without a rule",
			"move the program that tenants need to another namespace")
	case a.CIDR.IsValid() && !a.CIDR.Addr().Is4():
		s.refuse(path+".cidr", "is not an IPv4 range", "pods have only IPv4 addresses", "write a range such as 10.1.0.0/24")
	case a.CIDR.IsValid() && InRange(a.CIDR.Prefix, LinkLocal):
		s.refuse(path+".cidr", "is link-local", "the metadata service is there, and stays closed to tenants",
			"remove the rule")
	case a.CIDR.IsValid() &&
		(InRange(a.CIDR.Prefix, e.Network.Pods.Prefix) || InRange(a.CIDR.Prefix, e.Network.Services.Prefix)):
		s.refuse(path+".cidr", "has addresses of pods or Services",
			"Cilium knows those by their labels, so a range opens none", "write namespace: NAME instead")
	}
	s.validateAllowPorts(path, a)
}

func (s *source) validateAllowPorts(path string, a Allow) {
	if a.Ports != nil && len(a.Ports) == 0 {
		s.refuse(path+".ports", "is empty", noPorts.blank, noPorts.fill)
	}
	s.oneOf(path+".protocol", a.Protocol, allowProtocols, "it is the protocol of the ports")
	if a.Protocol != "" && len(a.Ports) == 0 && !s.silenced(path+".ports") {
		s.refuse(path+".protocol", "needs ports", "a rule without ports opens all protocols", "add ports, or remove protocol")
	}
	if len(a.Ports) > maxAllowedPorts {
		s.refuse(path+".ports", fmt.Sprintf("has %d ports", len(a.Ports)),
			fmt.Sprintf("a rule has at most %d", maxAllowedPorts), "remove ports to open all")
	}
	for i, port := range a.Ports {
		s.between(indexed(path+".ports", i), port, 1, 65535, "it is not the number of a port", "write 1 to 65535")
	}
}

// InRange says whether all addresses of a range are in another one.
func InRange(r, outer netip.Prefix) bool { return outer.Bits() <= r.Bits() && outer.Contains(r.Addr()) }
