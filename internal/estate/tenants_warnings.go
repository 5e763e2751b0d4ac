package estate

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// checksCachedImages is the first minor version of Kubernetes whose kubelet asks a pod for the credentials of an image
// that the node already has.
const checksCachedImages = 35

// tenantWarnings warns of settings with which tenants can hurt the estate, or cannot work.
func (e *Estate) tenantWarnings(warn func(path, what, why, hint string)) {
	t := e.Tenants
	if t == nil {
		return
	}
	e.noQuotaWarning(warn)
	if !slices.ContainsFunc(e.Pools, func(p Pool) bool {
		return slices.Contains(t.Pools, p.Name) && max(p.Count, p.MaxCount) > 0
	}) {
		warn("tenants.pools", "has no nodes", "the pods of tenants run nowhere else, so they would wait for ever",
			"write `count: 1` in the pool "+strings.Join(t.Pools, " or "))
	}
	if minorOf(e.Kubernetes.Version) < checksCachedImages {
		warn(about("kubernetes.version", "tenants/images"), e.Kubernetes.Version+" lets tenants run the images of others",
			"a private image stays in the cache of its node, and starts there without credentials",
			"upgrade to Kubernetes 1.35 or later before a private image runs in tenants.pools")
	}
	classWarnings("tenants.quota", t.Quota, func(path, what, why, hint string) {
		warn(about(path, t.Names()...), what, why, hint) // each new tenant gets these classes too
	})
	kindWarnings("tenants.quota", t.Quota, warn)
	e.defaultLimitWarnings("tenants.defaultLimits", t.DefaultLimits, warn)
	for i, n := range t.Namespaces {
		path := indexed("tenants.namespaces", i)
		classWarnings(path+".quota", n.Quota, warn)
		kindWarnings(path+".quota", n.Quota, warn)
		e.defaultLimitWarnings(path+".defaultLimits", n.DefaultLimits, warn)
		e.groupWarnings(path+".groups", n.Groups, warn)
	}
}

// noQuotaWarning warns if listed tenants have no quota, or if the file has neither a tenant nor a quota.
func (e *Estate) noQuotaWarning(warn func(path, what, why, hint string)) {
	t := e.Tenants
	without := slices.DeleteFunc(t.Names(), func(name string) bool { return t.Of(name).Quota != nil })
	if len(t.Namespaces) == 0 && t.Quota == nil {
		warn("tenants.namespaces", "names no tenant",
			"a namespace that you label by hand gets no quota, so it can fill the nodes and etcd",
			"write `quota: {cpu: 2, memory: 3Gi}` under tenants")
	}
	if len(without) == 0 {
		return
	}
	q := ModestQuota()
	fields := fmt.Sprintf("cpu: %s, memory: %s, ephemeralStorage: %s, pods: %d", q.CPU, q.Memory, q.EphemeralStorage,
		*q.Pods)
	why := "a tenant can fill the nodes and etcd"
	if e.Addons.Storage.On() {
		fields += ", storage: {" + BlockClass + ": 20GiB}"
		why += ", and order volumes of any size on your bill"
	}
	warn(about("tenants.quota", without...), "is missing for "+strings.Join(without, ", "), why,
		"write `quota: {"+fields+"}` under tenants")
}

// classWarnings warns of a storage class in a quota that keeps deleted volumes, or that looks misspelt. An unknown
// class cannot be refused, because any add-on may create one.
func classWarnings(path string, q *Quota, warn func(path, what, why, hint string)) {
	if q == nil {
		return
	}
	for _, class := range slices.Sorted(maps.Keys(q.Storage)) {
		here := keyed(path+".storage", class)
		switch near := Nearest(class, []string{BlockClass, RetainClass}); {
		case class == RetainClass && q.Storage[class] > 0:
			warn(here, "does not limit what the tenant costs",
				"the volume of a deleted claim stays on your bill, and no longer counts",
				"write "+BlockClass+" instead, unless you trust the tenant")
		case near != "" && near != class:
			warn(here, "is not a class that bastide brings", "the tenant gets nothing of a class that the quota does not name",
				"did you mean "+near+"?")
		}
	}
}

// groupWarnings finds groups of the identity provider that lack its prefix.
func (e *Estate) groupWarnings(path string, groups []string, warn func(path, what, why, hint string)) {
	oidc := e.Kubernetes.OIDC
	if oidc == nil {
		return
	}
	for i, group := range groups {
		inFile := slices.ContainsFunc(e.People, func(p Person) bool { return slices.Contains(p.Groups, group) })
		if !inFile && !strings.HasPrefix(group, oidc.Prefix) {
			warn(about(indexed(path, i), group), quoted(group)+" is nobody's group",
				"the groups of the identity provider begin with "+oidc.Prefix,
				"write "+quoted(oidc.Prefix+group))
		}
	}
}
