package status

import (
	"path"
	"slices"

	core "k8s.io/api/core/v1"

	"bastide/internal/addons/expiry"
	"bastide/internal/operation/backup/loss/lossreport"
	"bastide/internal/outcome/advice"
	"bastide/internal/scaleway"
	"bastide/internal/session"
	"bastide/internal/ui"
)

// Volumes returns the PersistentVolumes as reclaim.List has read them; none if it could not.
func (st *Status) Volumes() []core.PersistentVolume { return st.lossFacts.Cluster.Volumes }

// describeWaiting lists the volumes that addons.storage.keepDeleted keeps. Those that are about to go come first,
// unless they were short-lived.
func describeWaiting(v *session.Survey, report *lossreport.Report) []ui.DeletedVolume {
	atScaleway := map[string]scaleway.ClusterResource{}
	for _, r := range v.Inventory.ClusterResources() {
		atScaleway[r.ID] = r
	}

	waiting := report.Waiting()
	rule := expiry.RuleOf(v.Estate)
	for _, w := range waiting {
		rule.Needed[w.Name] = report.Needs(w.Name)
	}
	due := rule.Due(waiting)

	rows := map[expiry.Reason][]ui.DeletedVolume{}
	for _, w := range waiting {
		row := ui.DeletedVolume{Claim: w.Claim(), Volume: w.Name, Bytes: w.Size(), Created: w.CreationTimestamp.UTC(),
			KeptUntil: w.Expires(rule.Period), Forever: w.KeptForever(), Needed: rule.Needed[w.Name],
			Due: string(due[w.Name]), Restore: w.RestoreCommand().String(), Delete: w.DiscardCommand().String()}
		if row.KeptUntil.IsZero() && !row.Forever && rule.Period > 0 { // maintain can only date it later
			row.KeptUntil = rule.Now.Add(rule.Period).UTC()
		}

		resource, known := atScaleway[path.Base(w.Spec.CSI.VolumeHandle)]
		if known {
			row.Monthly = resource.Monthly.Euros(2)
		}
		if known && !v.Estate.Addons.Storage.On() { // no driver would follow the reclaim policy
			row.Delete = advice.Sequence(advice.Kubectl("delete", "persistentvolume", w.Name), resource.Delete).String()
		}
		rows[due[w.Name]] = append(rows[due[w.Name]], row)
	}
	return slices.Concat(rows[expiry.Expired], rows[expiry.TenantQuota], rows[""], rows[expiry.ShortLived])
}
