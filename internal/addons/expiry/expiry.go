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

// A volume counts against that limit only after a grace period, in which a person can react. Without a ceiling on
// these, CI jobs could fill the quota that restores need.
const (
	gracePeriod = 6 * time.Hour
	ceiling     = 50
)

// Reason says why a volume has to go.
type Reason string

// The reasons.
const (
	Expired     Reason = "its time is over"
	ShortLived  Reason = "only ten volumes are kept that lived for less than a day"
	TooMany     Reason = "more than fifty volumes wait that lived for less than a day"
	TenantQuota Reason = "a tenant's deleted volumes must fit its storage quota"
)

// Rule is what decides.
type Rule struct {
	reclaim.Settings
	Now time.Time

	Needed    map[string]bool // volumes with the data of a claim that is lost and still wanted
	Uncounted map[string]bool // volumes that cost nothing, such as one that Scaleway has lost
}

// RuleOf returns the rule of a file at this moment.
func RuleOf(e *estate.Estate) Rule {
	settings := reclaim.Settings{Period: e.Addons.Storage.KeepsDeletedFor(), Tenants: e.Tenants.StorageQuotas()}
	settings.Unlisted.Quota = e.Tenants.UnlistedStorageQuota()
	return Rule{Settings: settings, Now: time.Now(), Needed: map[string]bool{}, Uncounted: map[string]bool{}}
}

// Deadline says when and why a volume is deleted, unless something changes.
type Deadline struct {
	At     time.Time
	Reason Reason
}

// Due returns the volumes that have to go now, by their names.
func (r Rule) Due(waiting []reclaim.Waiting) map[string]Reason {
	due := map[string]Reason{}
	for name, d := range r.Deadlines(waiting) {
		if r.Reached(d) {
			due[name] = d.Reason
		}
	}
	return due
}

// Reached reports whether there is a deadline, and its time has come.
func (r Rule) Reached(d Deadline) bool { return d.Reason != "" && !r.Now.Before(d.At) }

// Deadlines returns those of the volumes that have one, by their names. One that is not dated counts as if it were
// dated now.
func (r Rule) Deadlines(waiting []reclaim.Waiting) map[string]Deadline {
	deadlines := map[string]Deadline{}
	bytesIn := map[string]int64{}
	// These are of the more valuable short-lived volumes that are still kept. Those that were needed count apart.
	graceEnds := map[bool][]time.Time{}

	for _, w := range r.byValue(waiting) {
		namespace := w.Spec.ClaimRef.Namespace
		quota := w.Quota(r.Settings)
		counts := !w.KeptForever() && !r.Uncounted[w.Name]
		graceEnd := cmp.Or(w.Since(), r.Now).Add(gracePeriod)
		wasNeeded := w.Need() != reclaim.NeverNeeded

		d := r.endOfPeriod(w)
		switch {
		case r.Reached(d), !counts:
		case quota > 0 && bytesIn[namespace]+w.Size() > quota: // a tenant can make any of its volumes needed
			d = Deadline{r.Now, TenantQuota}
		case !r.isShortLived(w):
		case len(graceEnds[wasNeeded]) >= ceiling:
			d = Deadline{r.Now, TooMany}
		case !wasNeeded:
			d = limit(d, graceEnd, graceEnds[wasNeeded])
		}

		if d.Reason != "" {
			deadlines[w.Name] = d
		}
		if r.Reached(d) || !counts {
			continue
		}

		bytesIn[namespace] += w.Size()
		if r.isShortLived(w) {
			graceEnds[wasNeeded] = append(graceEnds[wasNeeded], graceEnd)
		}
	}
	return deadlines
}

// endOfPeriod returns the deadline that a volume has apart from all limits.
func (r Rule) endOfPeriod(w reclaim.Waiting) (none Deadline) {
	expires := w.Expires(r.Period)
	if r.Needed[w.Name] || w.KeptForever() || (expires.IsZero() && r.Period == 0) {
		return none
	}
	return Deadline{cmp.Or(expires, r.Now.Add(r.Period)), Expired}
}

// limit advances the deadline of a short-lived volume to the time when its own grace period is over, and also those of
// the volumes that displace it.
func limit(d Deadline, graceEnd time.Time, ofOthers []time.Time) Deadline {
	if len(ofOthers) < mostShortLived {
		return d
	}

	displaced := slices.SortedFunc(slices.Values(ofOthers), time.Time.Compare)[mostShortLived-1]
	if at := slices.MaxFunc([]time.Time{graceEnd, displaced}, time.Time.Compare); at.Before(d.At) {
		return Deadline{at, ShortLived}
	}
	return d
}

// isShortLived reports whether a volume may be an ephemeral one.
func (r Rule) isShortLived(w reclaim.Waiting) bool {
	needed := r.Needed[w.Name] || w.Need() == reclaim.Needed
	return !needed && r.lifetime(w) < shortLife && w.BeganEmpty()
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
