package namespace

import (
	"slices"

	core "k8s.io/api/core/v1"

	"bastide/internal/workload/cnpg"
)

// Peers are the claims that a swap leaves alone, although they belong to the same application as one that it replaces.
type Peers struct {
	Claims     []string
	Replicated bool // they are known to depend on each other's data
}

// Peers finds them by their operator's resource, or by their StatefulSet.
func (s *SwapSurvey) Peers() (p Peers) {
	for _, other := range s.have.claims {
		related := slices.ContainsFunc(s.exchanges, func(x *exchange) bool {
			return x.replacesData() && s.sameApplication(x.old, &other)
		})

		if related && !s.swaps(other.Name) {
			p.Claims = append(p.Claims, other.Name)
			p.Replicated = p.Replicated || cnpg.ClusterOf(&other) != ""
		}
	}
	return p
}

func (s *SwapSurvey) sameApplication(a, b *core.PersistentVolumeClaim) bool {
	set, _ := s.have.templateOf(a.Name)
	otherSet, _ := s.have.templateOf(b.Name)
	if set != "" {
		return set == otherSet
	}

	return slices.ContainsFunc(customOwners(a), func(owner string) bool {
		return slices.Contains(customOwners(b), owner)
	})
}
