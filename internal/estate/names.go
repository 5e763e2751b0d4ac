package estate

import (
	"fmt"
	"slices"
	"strings"
)

// NodeName is the name of a pool's node, counted from 1: the one in the file, or else ESTATE-POOL-N.
func (e *Estate) NodeName(pool string, index int) string {
	var names []string
	if pool == ControlPlanePool {
		pool, names = "cp", e.ControlPlane.Names
	} else if i := slices.IndexFunc(e.Pools, func(p Pool) bool { return p.Name == pool }); i >= 0 {
		names = e.Pools[i].Names
	}
	if index <= len(names) {
		return names[index-1]
	}
	return fmt.Sprintf("%s-%s-%d", e.Name, pool, index)
}

// ParseName returns the pool and the index of a node, also of one above the pool's count. ok is false for
// every other name.
func (e *Estate) ParseName(node string) (pool string, index int, ok bool) {
	if i := slices.Index(e.ControlPlane.Names, node); i >= 0 {
		return ControlPlanePool, i + 1, true
	}
	for _, p := range e.Pools {
		if i := slices.Index(p.Names, node); i >= 0 {
			return p.Name, i + 1, true
		}
	}
	if pool, index, ok = parseName(e.Name, node); !ok || e.NodeName(pool, index) != node {
		return "", 0, false
	}
	return pool, index, true
}

// validateNodeNames makes sure that each name stands for one node, and for nothing else.
func (s *source) validateNodeNames(e *Estate) {
	taken := map[string]bool{e.Name + "-api": true, e.Name + "-gateway": true,
		e.PublicAPIBalancer(): e.Kubernetes.PublicAPI != nil}
	nodesNamed := map[string]int{}
	check := func(path string, names []string) {
		if len(names) > 0 && len(nodesNamed) == 0 {
			for _, n := range e.PossibleNodes() {
				nodesNamed[n.Name]++
			}
		}
		for i, name := range names {
			here := indexed(path, i)
			switch {
			case !dnsLabel.MatchString(name) || len(name) > 63:
				s.refuse(here, quoted(name)+" cannot be a node's name", "it is a host name of at most 63 characters", labelHint)
			case taken[name] || strings.HasSuffix(name, "-ephemeral") ||
				nodesNamed[name] > 1 && !slices.Contains(names[i+1:], name):
				s.refuse(here, quoted(name)+" is taken", "another node or resource of the estate can have that name", "give each node a name of its own")
			}
			taken[name] = true
		}
	}
	check("controlPlane.names", e.ControlPlane.Names)
	for i, p := range e.Pools {
		check(indexed("pools", i)+".names", p.Names)
	}
}
