package estate

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/validation"
)

const (
	// mostObjects is far more than etcd holds.
	mostObjects = 1_000_000
	mostStorage = 1000 * TB
	// longestClass leaves room for the suffix that the class has in a ResourceQuota.
	longestClass = 253 - len(".storageclass.storage.k8s.io")
)

// validateQuotas checks the quota and the default limits for all tenants, and those of each one.
func (s *source) validateQuotas(t *Tenants) {
	before := len(s.problems)
	s.validateQuota("tenants.quota", t.Quota)
	s.validateDefaultLimits("tenants.defaultLimits", t.DefaultLimits)
	if len(s.problems) == before {
		s.validateRoomForAPod("tenants", t.Of(""), t.Runtime)
	}
	sharedFine := len(s.problems) == before
	for i, n := range t.Namespaces {
		path := indexed("tenants.namespaces", i)
		before = len(s.problems)
		s.validateQuota(path+".quota", n.Quota)
		s.validateDefaultLimits(path+".defaultLimits", n.DefaultLimits)
		if sharedFine && len(s.problems) == before {
			s.validateRoomForAPod(path, t.Of(n.Name), t.Runtime)
		}
		s.validateEmptyStorage(path+".quota.storage", n.Quota, t.Of(n.Name).Quota)
	}
}

// validateEmptyStorage judges a tenant's own storage that names no class, while tenants.quota has some. A key without
// a value only gets a warning, because files with it are in use.
func (s *source) validateEmptyStorage(path string, own, merged *Quota) {
	if own == nil || len(own.Storage) > 0 || len(merged.Storage) == 0 || s.refusedBelow(path) {
		return
	}
	shared := slices.Sorted(maps.Keys(merged.Storage))
	hint := "write {" + strings.Join(shared, ": 0GB, ") + ": 0GB} for none, or remove the line"
	if own.Storage != nil {
		s.refuse(path, "is empty", "it could mean no storage, or that of tenants.quota", hint)
	} else if slices.Contains(s.blank, path) {
		s.doubts = append(s.doubts,
			Problem{Path: path, What: "has no value", Why: "the tenant gets the storage of tenants.quota", Hint: hint})
	}
}

// refusedBelow says whether an entry of a mapping was refused. Such an entry is missing from the value.
func (s *source) refusedBelow(path string) bool {
	return slices.ContainsFunc(s.problems, func(p Problem) bool { return strings.HasPrefix(p.Path, path) })
}

func (s *source) validateQuota(path string, q *Quota) {
	if q == nil {
		return
	}
	s.refuseZeros(path, Limits{q.CPU, q.Memory, q.EphemeralStorage},
		"write more; to stop the tenant's new pods, write pods: 0")
	if writes(s, path+".objectSize") && (q.ObjectSize < leastObjectSize || q.ObjectSize > mostObjectSize) {
		s.refuse(path+".objectSize", "is "+q.ObjectSize.String(),
			"ordinary objects have to fit, and etcd itself takes little more than "+mostObjectSize.String(),
			fmt.Sprintf("write %s to %s", leastObjectSize, mostObjectSize))
	}
	if q.Pods != nil {
		s.between(path+".pods", *q.Pods, 0, mostObjects, "it is a number of pods", fmt.Sprintf("write 0 to %d", mostObjects))
	}
	for _, class := range slices.Sorted(maps.Keys(q.Storage)) {
		here := keyed(path+".storage", class)
		switch {
		case len(validation.IsDNS1123Subdomain(class)) > 0 || len(class) > longestClass:
			s.refuse(here, "has a key that cannot be a storage class",
				"a class has small letters, digits, dashes and dots, and there is no wildcard",
				"name each class, such as "+BlockClass)
		case class == LocalClass:
			s.refuse(here, "is a class that no tenant gets", "nothing erases a local volume before its next user",
				"name the tenant's namespace in metal.volumes, and write "+LocalClass+".NAMESPACE here")
		case q.Storage[class] > mostStorage:
			s.refuse(here, "is "+q.Storage[class].String(), "that is no limit", "write at most "+mostStorage.String())
		}
	}
	for _, key := range slices.Sorted(maps.Keys(q.Objects)) {
		s.validateCountedKind(keyed(path+".objects", key), key, q.Objects)
	}
	for _, key := range slices.Sorted(maps.Keys(q.Kinds)) {
		here := keyed(path+".kinds", key)
		if isCustomKind(key) {
			s.validateCountedKind(here, key, q.Kinds)
		} else {
			s.refuse(here, "has a key that is not a custom kind", "all tenants have the same kinds of Kubernetes itself",
				"write the plural with its group, as in widgets.example.org; quota.objects limits other kinds")
		}
	}
}

// isCustomKind says whether a key has the form of a custom kind, whose group has a dot.
func isCustomKind(key string) bool {
	return resourceName.MatchString(key) && strings.Count(key, ".") > 1
}

// validateCountedKind checks one entry of quota.objects: its kind must be countable, and written only once.
func (s *source) validateCountedKind(path, key string, all map[string]int) {
	plural, _, _ := strings.Cut(key, ".")
	_, known := modestObjects[withGroup(key)]
	_, twice := all[withGroup(key)]
	switch {
	case plural == "events":
		s.refuse(path, "cannot be counted", "Kubernetes has no quota for events, so a tenant with a quota writes none",
			"remove the line")
	case !known && !isCustomKind(key) && key != "pods":
		s.refuse(path, "has a key that is not a kind that bastide knows",
			"Kubernetes would accept the name, and count nothing",
			suggest(strings.TrimPrefix(plural, "count/"), countedKinds(),
				"write the plural in small letters, such as secrets; a custom kind needs its group, as in widgets.example.org"))
	case twice && withGroup(key) != key:
		s.refuse(path, "is written twice", "it is there as "+withGroup(key)+" too, and only one can count",
			"remove one of the two")
	default:
		s.between(path, all[key], 0, mostObjects, "it is a number of objects", fmt.Sprintf("write 0 to %d", mostObjects))
	}
}

func (s *source) validateDefaultLimits(path string, l *Limits) {
	if l != nil {
		s.refuseZeros(path, *l, "write more, or remove the line for the default")
	}
}

// refuseZeros refuses the amounts that the file sets so low that no container fits in them.
func (s *source) refuseZeros(path string, l Limits, hint string) {
	const why = "no container runs with so little"
	if _, written := s.at[path+".cpu"]; written && l.CPU < LeastCPU {
		s.refuse(path+".cpu", "is 0", why, hint)
	}
	if _, written := s.at[path+".memory"]; written && l.Memory < LeastSize {
		s.refuse(path+".memory", "is less than "+LeastSize.String(), why, hint)
	}
	if _, written := s.at[path+".ephemeralStorage"]; written && l.EphemeralStorage < LeastSize {
		s.refuse(path+".ephemeralStorage", "is less than "+LeastSize.String(), why, hint)
	}
}

// validateRoomForAPod refuses a quota that has no room for one container with the default limits.
func (s *source) validateRoomForAPod(path string, t Tenant, runtime string) {
	if t.Quota == nil {
		return
	}
	var overhead Limits
	if runtime == RuntimeKata {
		overhead = KataOverhead
	}
	needRoom(s, path, "cpu", t.Quota.CPU, t.DefaultLimits.CPU, overhead.CPU)
	needRoom(s, path, "memory", t.Quota.Memory, t.DefaultLimits.Memory, overhead.Memory)
	needRoom(s, path, "ephemeralStorage", t.Quota.EphemeralStorage, t.DefaultLimits.EphemeralStorage,
		overhead.EphemeralStorage)
}

func needRoom[T CPU | Size](s *source, path, key string, quota, limit, overhead T) {
	if limit+overhead <= quota || s.silenced(path+".defaultLimits."+key) {
		return
	}
	why := fmt.Sprintf("a container without limits gets %v, so it could never start", limit)
	if overhead > 0 {
		why = fmt.Sprintf("a container without limits gets %v, and Kata adds %v, so it could never start", limit, overhead)
	}
	s.refuse(path+".quota."+key, fmt.Sprintf("%v is too little for one pod", quota), why,
		"raise it, or lower "+path+".defaultLimits."+key)
}
