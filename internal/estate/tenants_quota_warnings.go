package estate

import (
	"fmt"
	"maps"
	"slices"
)

// kindWarnings warns of a key in quota.objects that looks like a misspelt kind. It could also be a custom kind.
func kindWarnings(path string, q *Quota, warn func(path, what, why, hint string)) {
	if q == nil {
		return
	}
	known := slices.Sorted(maps.Keys(modestObjects))
	for _, key := range slices.Sorted(maps.Keys(q.Objects)) {
		near := Nearest(key, known)
		if near != "" && !slices.Contains(known, withGroup(key)) && editDistance(key, near) <= 2 && key[0] == near[0] {
			warn(keyed(path+".objects", key), "is not a kind that bastide knows",
				"it counts as a custom kind, and does not change the limit for "+near, "did you mean "+near+"?")
		}
	}
}

// defaultLimitWarnings warns of default limits that no node of the tenants has room for. It says nothing if the size
// of some node is unknown.
func (e *Estate) defaultLimitWarnings(path string, l *Limits, warn func(path, what, why, hint string)) {
	var largest Limits
	for _, p := range e.Pools {
		if !slices.Contains(e.Tenants.Pools, p.Name) {
			continue
		}
		node, known := LookupInstanceType(p.Type)
		if !known {
			return
		}
		largest.CPU = max(largest.CPU, CPU(node.Cores)*Core)
		largest.Memory = max(largest.Memory, node.Memory)
	}
	const why = "the largest node of tenants.pools has %s, so a container without limits would never start"
	if l != nil && l.CPU >= largest.CPU {
		warn(path+".cpu", "is "+l.CPU.String()+" processors", fmt.Sprintf(why, largest.CPU),
			"write less; thousandths need an m, as in 250m")
	}
	if l != nil && l.Memory >= largest.Memory {
		warn(path+".memory", "is "+l.Memory.String(), fmt.Sprintf(why, largest.Memory), "write less, such as 256Mi")
	}
}
