package namespace

import (
	"context"
	"slices"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// olderClaims returns the claims that still have to get other data than their newest. That includes a lost volume which
// comes back, because the claim's current volume has had a history of its own.
func (s *SwapSurvey) olderClaims() (older []metav1.Object) {
	for _, x := range s.exchanges {
		leavesAVolume := x.replacesData() && x.old.Spec.VolumeName != ""
		rollsBack := (!x.Beside && !x.note.Returns) || leavesAVolume
		if rollsBack && x.note.Claim != nil && !s.done(x) {
			older = append(older, x.note.Claim)
		}
	}
	return older
}

// findDatabases returns the databases for which the swap has work left.
func (s *SwapSurvey) findDatabases(ctx context.Context) (all []swappedDatabase, err error) {
	var claims, unfinished []metav1.Object
	for _, x := range s.exchanges {
		if x.note.Claim == nil {
			continue
		}

		claims = append(claims, x.note.Claim)
		if !s.done(x) {
			unfinished = append(unfinished, x.note.Claim)
		}
	}

	sequences, err := sequencesOf(ctx, s.API, s.Namespace, claims)
	if err != nil {
		return nil, err
	}

	for _, sequence := range sequences {
		d := swappedDatabase{Sequence: sequence}
		hasWork := slices.ContainsFunc(unfinished, d.Owns) || d.Paused()
		if hasWork && !s.leavesAnInstanceOf(d) {
			all = append(all, d)
		}
	}
	return all, nil
}

// leavesAnInstanceOf reports whether a database has a claim outside the swap, or an instance that it does not stop.
func (s *SwapSurvey) leavesAnInstanceOf(d swappedDatabase) bool {
	return slices.ContainsFunc(s.have.claims, func(c core.PersistentVolumeClaim) bool {
		if !d.Owns(&c) {
			return false
		}

		running := slices.ContainsFunc(podsUsing(s.have.pods, c.Name), func(p core.Pod) bool { return d.RunsIn(&p) })
		return !s.swaps(c.Name) || (running && s.exchange(c.Name).old == nil)
	})
}

func (s *SwapSurvey) swaps(claim string) bool {
	return slices.ContainsFunc(s.exchanges, func(x *exchange) bool { return x.Claim == claim })
}

func (s *SwapSurvey) database(name string) *swappedDatabase {
	if i := slices.IndexFunc(s.databases, func(d swappedDatabase) bool { return d.GetName() == name }); i >= 0 {
		return &s.databases[i]
	}
	return nil
}

// Fenced returns a line for each database that is fenced after the swap, by this run or by an interrupted one.
func (s *SwapSurvey) Fenced() []string {
	all := slices.Clone(s.fences)
	for _, d := range s.databases {
		if d.IsFenced() {
			all = append(all, d.Sequence)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(all.notices())))
}

// DatabaseWarnings names the databases that are fenced after the swap, and the standbys that cannot follow their
// primary.
func (s *SwapSurvey) DatabaseWarnings() []string {
	lines := s.Fenced()
	for _, d := range s.databases {
		lines = append(lines, d.warnings...)
	}
	return lines
}

// Claim returns a bound claim from the etcd snapshot, or nil.
func (c *Content) Claim(name string) *core.PersistentVolumeClaim {
	saved, _ := c.claimAndVolume(name)
	return saved
}
