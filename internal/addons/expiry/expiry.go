// Package expiry decides which volumes of deleted claims have waited long enough, or exceed a limit. It makes no call.
package expiry

import (
	"cmp"
	"slices"
	"time"

	"bastide/internal/estate"
	"bastide/internal/kube/reclaim"
)

// Only so many volumes wait that have lived for less than shortLife. Once their claims are gone, nothing else tells
// ephemeral volumes from others.
const (
	mostShortLived = 10
	shortLife      = 24 * time.Hour
)

// Reason says why a volume has to go.
type Reason string

// The reasons.
const (
	Expired     Reason = "its time is over"
	ShortLived  Reason = "only ten volumes are kept that lived for less than a day"
	TenantQuota Reason = "a tenant's deleted volumes must fit its storage quota"
)

// Rule is what decides.
type Rule struct {
	reclaim.Settings
	Now time.Time

	Needed    map[string]bool // volumes with the data of a claim that is reported as lost
	Uncounted map[string]bool // volumes that cost nothing, such as one that Scaleway has lost
}

// RuleOf returns the rule of a file at this moment.
func RuleOf(e *estate.Estate) Rule {
	settings := reclaim.Settings{Period: e.Addons.Storage.KeepsDeletedFor(), Tenants: e.Tenants.StorageQuotas()}
	return Rule{Settings: settings, Now: time.Now(), Needed: map[string]bool{}, Uncounted: map[string]bool{}}
}

// Due returns the volumes that have to go, by their names. One that is not dated counts as if it were dated now.
func (r Rule) Due(waiting []reclaim.Waiting) map[string]Reason {
	due := map[string]Reason{}
	shortLived := 0
	bytesIn := map[string]int64{}

	for _, w := range r.byValue(waiting) {
		namespace := w.Spec.ClaimRef.Namespace
		expires := w.Expires(r.Period)
		isShort := r.lifetime(w) < shortLife && w.BeganEmpty()
		expired := !expires.IsZero() && !r.Now.Before(expires) && !r.Needed[w.Name]
		quota := w.Quota(r.Settings)

		switch {
		case expired:
			due[w.Name] = Expired
		case w.KeptForever(), r.Uncounted[w.Name]:
			continue
		case quota > 0 && bytesIn[namespace]+w.Size() > quota: // a tenant can make any of its volumes needed
			due[w.Name] = TenantQuota
		case r.Needed[w.Name]:
		case isShort && shortLived == mostShortLived:
			due[w.Name] = ShortLived
		case isShort:
			shortLived++
		}

		if due[w.Name] == "" {
			bytesIn[namespace] += w.Size()
		}
	}
	return due
}

// byValue puts the needed volumes first, and then those that have lived longest.
func (r Rule) byValue(waiting []reclaim.Waiting) []reclaim.Waiting {
	rank := map[bool]int{true: 0, false: 1}
	return slices.SortedStableFunc(slices.Values(waiting), func(a, b reclaim.Waiting) int {
		return cmp.Or(rank[r.Needed[a.Name]]-rank[r.Needed[b.Name]], cmp.Compare(r.lifetime(b), r.lifetime(a)))
	})
}

// lifetime errs on the long side, because Kubernetes does not record the end of a claim.
func (r Rule) lifetime(w reclaim.Waiting) time.Duration {
	return cmp.Or(w.Since(), r.Now).Sub(w.CreationTimestamp.Time)
}
