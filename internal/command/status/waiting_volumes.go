package status

import (
	"cmp"
	"math"
	"slices"
	"time"

	core "k8s.io/api/core/v1"

	"bastide/internal/addons/expiry"
	"bastide/internal/backup/loss/lossreport"
	"bastide/internal/kube/reclaim"
	"bastide/internal/outcome/advice"
	"bastide/internal/scaleway"
	"bastide/internal/session"
	"bastide/internal/ui"
)

// Volumes returns the PersistentVolumes that reclaim.List has read, or none if it failed.
func (st *Status) Volumes() []core.PersistentVolume { return st.lossFacts.Cluster.Volumes }

// expiryRule returns the file's rule, with the volumes that are needed and those that Scaleway has lost.
func (st *Status) expiryRule(report *lossreport.Report) expiry.Rule {
	rule := expiry.RuleOf(st.Survey.Estate)
	rule.Unlisted.Namespaces = st.lossFacts.Cluster.Namespaces
	for _, volume := range st.Volumes() {
		rule.Uncounted[volume.Name] = true
	}

	for _, w := range report.Waiting() {
		rule.Uncounted[w.Name] = false
		rule.Needed[w.Name] = report.Needs(w.Name)
	}
	return rule
}

// describeWaiting lists the volumes that addons.storage.keepDeleted keeps, the next one to be deleted first.
func describeWaiting(v *session.Survey, waiting []reclaim.Waiting, rule expiry.Rule) (rows []ui.DeletedVolume) {
	atScaleway := map[string]scaleway.ClusterResource{}
	for _, r := range v.Inventory.ClusterResources() {
		atScaleway[r.ID] = r
	}

	deadlines := rule.Deadlines(waiting)
	never := rule.Now.Add(math.MaxInt64)
	deletedAt := func(w reclaim.Waiting) time.Time { return cmp.Or(deadlines[w.Name].At, never) }
	slices.SortStableFunc(waiting, func(a, b reclaim.Waiting) int { return deletedAt(a).Compare(deletedAt(b)) })

	for _, w := range waiting {
		deadline := deadlines[w.Name]
		row := ui.DeletedVolume{Claim: w.Claim(), Volume: w.Name, Bytes: w.Size(), Created: w.CreationTimestamp.UTC(),
			KeptUntil: deadline.At.UTC(), Forever: w.KeptForever(), Needed: rule.Needed[w.Name],
			Restore: w.RestoreCommand().String(), Delete: w.DiscardCommand().String()}
		switch {
		case rule.Reached(deadline):
			row.Due = string(deadline.Reason)
		case deadline.Reason == expiry.ShortLived:
			row.Limit = string(deadline.Reason)
		case row.Needed && !row.Forever && rule.Period > 0: // it is kept at least this long
			row.KeptUntil = rule.Now.Add(rule.Period).UTC()
		}

		resource, known := atScaleway[reclaim.HandleOf(&w.PersistentVolume).ID()]
		if known {
			row.Monthly = resource.Monthly.Euros(2)
		}
		if known && !v.Estate.Addons.Storage.On() { // no driver would follow the reclaim policy
			row.Delete = advice.Sequence(advice.Kubectl("delete", "persistentvolume", w.Name), resource.Delete).String()
		}
		rows = append(rows, row)
	}
	return rows
}
