package estate

import (
	"cmp"
	"maps"
	"slices"
	"strings"
)

// The classes of the add-on storage.
const (
	BlockClass  = "scw-bssd"
	RetainClass = "scw-bssd-retain"
)

// These are the smallest amounts that a container can ask for. A limit of 0 is not allowed, because a quota counts
// it as nothing while the node reads it as no limit.
const (
	LeastCPU  CPU = 1
	LeastSize     = MiB
)

// KataOverhead is what the RuntimeClass kata adds to the limits of each pod. That of gVisor adds nothing.
var KataOverhead = Limits{CPU: 250, Memory: 130 * MiB}

// endedPods is how many pods that have ended a tenant may keep, on top of quota.pods.
const endedPods = 30

// ModestQuota has the defaults of a quota. It is less than half of a node with four processors and 8 GiB.
func ModestQuota() Quota {
	return Quota{CPU: 2 * Core, Memory: 3 * GiB, EphemeralStorage: 6 * GiB, Pods: new(20), ObjectSize: 128 * KiB}
}

// ModestLimits has the defaults of defaultLimits.
func ModestLimits() Limits {
	return Limits{CPU: 250, Memory: 256 * MiB, EphemeralStorage: 512 * MiB}
}

// modestObjects has the default quota for each kind that every tenant can create, and for the kinds that
// those leave behind: Helm keeps a Secret for each revision of a release, and a workload keeps ten old ReplicaSets
// or ControllerRevisions.
var modestObjects = map[string]int{
	"configmaps":             50,
	"persistentvolumeclaims": 10,
	"replicationcontrollers": 5,
	"secrets":                100,
	"serviceaccounts":        20,
	"services":               20,

	"controllerrevisions.apps": 120,
	"daemonsets.apps":          0,
	"deployments.apps":         20,
	"replicasets.apps":         240,
	"statefulsets.apps":        10,
	"cronjobs.batch":           10,
	"jobs.batch":               40,

	"horizontalpodautoscalers.autoscaling":    20,
	"httproutes.gateway.networking.k8s.io":    20,
	"ingresses.networking.k8s.io":             10,
	"leases.coordination.k8s.io":              20,
	"networkpolicies.networking.k8s.io":       20,
	"poddisruptionbudgets.policy":             20,
	"resourceclaims.resource.k8s.io":          0,
	"resourceclaimtemplates.resource.k8s.io":  0,
	"rolebindings.rbac.authorization.k8s.io":  20,
	"roles.rbac.authorization.k8s.io":         20,
	"volumesnapshots.snapshot.storage.k8s.io": 0, // each costs money, and Kubernetes does not count its size
}

// countedKinds are the keys of quota.objects that need no group.
func countedKinds() []string {
	out := []string{"pods"}
	for kind := range modestObjects {
		plural, _, _ := strings.Cut(kind, ".")
		out = append(out, plural)
	}
	slices.Sort(out)
	return out
}

// withGroup adds the API group to a key of quota.objects that has none: deployments becomes deployments.apps.
func withGroup(key string) string {
	for kind := range modestObjects {
		if strings.HasPrefix(kind, key+".") && !strings.Contains(key, ".") {
			return kind
		}
	}
	return key
}

// mergeQuotas lays each quota over the defaults and the quotas before it. The result has every default set, and the
// kinds in its Objects have their API groups. Objects also has the numbers of Kinds. It is nil if all quotas are nil.
func mergeQuotas(layers ...*Quota) *Quota {
	layers = slices.DeleteFunc(layers, func(q *Quota) bool { return q == nil })
	if len(layers) == 0 {
		return nil
	}
	out := ModestQuota()
	out.Storage = map[string]Size{}
	out.Objects = maps.Clone(modestObjects)
	out.Kinds = map[string]int{}
	for _, q := range layers {
		out.CPU = cmp.Or(q.CPU, out.CPU)
		out.Memory = cmp.Or(q.Memory, out.Memory)
		out.EphemeralStorage = cmp.Or(q.EphemeralStorage, out.EphemeralStorage)
		out.ObjectSize = cmp.Or(q.ObjectSize, out.ObjectSize)
		out.Pods = cmp.Or(q.Pods, out.Pods)
		maps.Copy(out.Storage, q.Storage)
		for key, n := range q.Objects {
			out.Objects[withGroup(key)] = n
		}
		maps.Copy(out.Objects, q.Kinds)
		maps.Copy(out.Kinds, q.Kinds)
	}
	maps.DeleteFunc(out.Kinds, func(_ string, n int) bool { return n == 0 })
	maps.DeleteFunc(out.Storage, func(_ string, size Size) bool { return size == 0 })
	if _, written := out.Objects["pods"]; !written {
		out.Objects["pods"] = *out.Pods + endedPods
	}
	return &out
}

// mergeLimits lays each of some limits over the defaults and those before it.
func mergeLimits(layers ...*Limits) *Limits {
	out := ModestLimits()
	for _, l := range layers {
		if l == nil {
			continue
		}
		out.CPU = cmp.Or(l.CPU, out.CPU)
		out.Memory = cmp.Or(l.Memory, out.Memory)
		out.EphemeralStorage = cmp.Or(l.EphemeralStorage, out.EphemeralStorage)
	}
	return &out
}

// AnyQuota says whether the file has a quota, for all tenants or for one.
func (t *Tenants) AnyQuota() bool {
	return t.Quota != nil || slices.ContainsFunc(t.Namespaces, func(n Tenant) bool { return n.Quota != nil })
}

// AnyLimits says whether the containers of some tenant get default limits. A quota brings them too.
func (t *Tenants) AnyLimits() bool {
	return t.AnyQuota() || t.DefaultLimits != nil ||
		slices.ContainsFunc(t.Namespaces, func(n Tenant) bool { return n.DefaultLimits != nil })
}

// ObjectSize returns the limit for the size of an object in a tenant's namespace, or 0 if there is none.
func (t *Tenants) ObjectSize(namespace string) Size {
	if q := t.Of(namespace).Quota; q != nil {
		return q.ObjectSize
	}
	return 0
}
