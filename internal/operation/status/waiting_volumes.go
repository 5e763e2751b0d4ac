package status

import (
	"path"

	core "k8s.io/api/core/v1"

	"bastide/internal/kube/reclaim/expiry"
	"bastide/internal/operation/backup/loss/lossreport"
	"bastide/internal/plan/price"
	"bastide/internal/session"
	"bastide/internal/ui"
)

// Volumes returns the PersistentVolumes as reclaim.List has read them; none if it could not.
func (st *Status) Volumes() []core.PersistentVolume { return st.lossFacts.Cluster.Volumes }

// describeWaiting lists the volumes that addons.storage.keepDeleted keeps. Those that are about to go come last.
func describeWaiting(v *session.Survey, report *lossreport.Report) (kept []ui.DeletedVolume) {
	prices := map[string]price.Amount{}
	for _, r := range v.Inventory.ClusterResources() {
		prices[r.ID] = r.Monthly
	}

	waiting := report.Waiting()
	rule := expiry.RuleOf(v.Estate)
	for _, w := range waiting {
		rule.Needed[w.Name] = report.Needs(w.Name)
	}
	due := rule.Due(waiting)

	var going []ui.DeletedVolume
	for _, w := range waiting {
		row := ui.DeletedVolume{Claim: w.Claim(), Volume: w.Name, Bytes: w.Size(), Created: w.CreationTimestamp.UTC(),
			KeptUntil: w.Expires(rule.Period), Forever: w.KeptForever(), Needed: rule.Needed[w.Name],
			Due: string(due[w.Name]), Restore: w.RestoreCommand().String(), Delete: w.DiscardCommand().String()}
		if row.KeptUntil.IsZero() && !row.Forever && rule.Period > 0 { // maintain can only date it later
			row.KeptUntil = rule.Now.Add(rule.Period).UTC()
		}
		if monthly, known := prices[path.Base(w.Spec.CSI.VolumeHandle)]; known {
			row.Monthly = monthly.Euros(2)
		}

		if row.Due == "" {
			kept = append(kept, row)
		} else {
			going = append(going, row)
		}
	}
	return append(kept, going...)
}
