package namespace

import (
	"cmp"
	"slices"
	"time"

	core "k8s.io/api/core/v1"
)

// Peers are the claims that a swap leaves alone, although they belong to the same application as one that it replaces.
type Peers struct {
	Claims     []string
	Volumes    []string // their kept volumes from the same time as those of the swap, if they have any
	Replicated bool     // they are known to depend on each other's data
}

// Peers finds the peers of the replaced claims by their operator's resource, or by their StatefulSet.
func (s *SwapSurvey) Peers() (p Peers) {
	for _, other := range s.have.claims {
		i := slices.IndexFunc(s.exchanges, func(x *exchange) bool {
			return x.replacesData() && s.sameApplication(x.old, &other)
		})
		if i < 0 || s.swaps(other.Name) {
			continue
		}

		p.Claims = append(p.Claims, other.Name)
		p.Replicated = p.Replicated || BelongsToDatabase(&other)
		if kept := s.have.contemporary(other, s.have.volume(s.exchanges[i].Volume)); kept != "" {
			p.Volumes = append(p.Volumes, kept)
		}
	}
	return p
}

// contemporary returns the volume of a claim that was created closest to another volume, or "" if that is in use.
func (s *Storage) contemporary(claim core.PersistentVolumeClaim, other *core.PersistentVolume) string {
	own := slices.DeleteFunc(slices.Clone(s.volumes), func(v core.PersistentVolume) bool {
		return s.ClaimOf(v.Name) != claim.Name
	})
	if other == nil || len(own) == 0 {
		return ""
	}

	gap := func(v core.PersistentVolume) time.Duration {
		return v.CreationTimestamp.Sub(other.CreationTimestamp.Time).Abs()
	}
	closest := slices.MinFunc(own, func(a, b core.PersistentVolume) int { return cmp.Compare(gap(a), gap(b)) })
	if closest.Name == claim.Spec.VolumeName {
		return ""
	}
	return closest.Name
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
