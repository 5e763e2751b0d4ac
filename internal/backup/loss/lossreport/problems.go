package lossreport

import (
	"slices"

	core "k8s.io/api/core/v1"

	"bastide/internal/backup/loss"
	"bastide/internal/kube/reclaim"
	"bastide/internal/outcome/problem"
)

// VolumeSubject is the subject of the problem of a PersistentVolume whose volume is lost.
func VolumeSubject(name string) string { return "the PersistentVolume " + name }

// Problems has one for each loss, and for each claim that is about to be lost.
func (r *Report) Problems() (all []problem.Problem) {
	for _, c := range r.terminating {
		p := c.problem()
		p.ByTenant = slices.Contains(r.tenants, c.Claim.Namespace)
		all = append(all, p)
	}
	for _, l := range r.Losses {
		all = append(all, r.problemOf(l))
	}
	for _, id := range r.unclaimed {
		all = append(all, unclaimedProblem(id))
	}
	return all
}

// problemOf describes a loss. Data on a retained volume is not called lost.
func (r *Report) problemOf(l loss.Loss) problem.Problem {
	p := problem.Problem{Cause: problem.ClaimLost, Subject: l.String(), What: l.String() + " has lost its data",
		Why: "it was deleted, but an application still needs it", Advice: r.advise(l)}
	if l.IsDatabase() {
		p.Cause = problem.DatabaseLost
		p.Why = "it was deleted, but the estate file still lists it"
	}
	switch l.Kind {
	case loss.Gone:
	case loss.Empty:
		p.Why = "it was recreated empty"
	case loss.Dead:
		p.Cause = problem.VolumeDeleted
		p.Subject = VolumeSubject(r.Now.Claims[l.Subject].Volume)
		p.Why = "its volume was deleted, or is in a lost zone"
	}

	retained := r.Newest(l.Subject).Volume != ""
	if l.Kind != loss.Dead && retained {
		p.What = l.String() + " needs to be restored"
	}

	deleted := p.Cause == problem.ClaimLost && !r.unused[l.VolumeID()] // and not forgotten in a restore of etcd
	p.ByTenant = deleted && slices.Contains(r.tenants, l.Namespace)
	leftOnPurpose := l.Original().Points[0].ID == r.Now.Restored.Of(l.Subject).Point
	if r.unused[l.VolumeID()] && !leftOnPurpose {
		p.What = l.String() + " needs to be restored"
		p.Why += "; its volume " + l.VolumeID() + " is still at Scaleway without a PersistentVolume, and may have newer " +
			"data than any restore point, so keep it until you have checked; restore accepts its ID as --volume"
	}
	return p
}

// volume is empty if the cluster has none of that name.
func (r *Report) volume(name string) (none core.PersistentVolume) {
	for _, v := range r.volumes {
		if v.Name == name {
			return v
		}
	}
	return none
}

func (r *Report) inLostZone(l loss.Loss) bool {
	volume := r.volume(r.Now.Claims[l.Subject].Volume)
	zone, _, zoned := reclaim.AnyHandleOf(&volume).Cut()
	return zoned && slices.Contains(r.LostZones, zone)
}

// Replaced names the PersistentVolumes whose claims have got another from a restore. Their loss harms nobody.
func (r *Report) Replaced() (names []string) {
	for _, v := range r.volumes {
		if !reclaim.StateOf(&v).Kept() || v.Spec.ClaimRef == nil {
			continue
		}
		claim := r.Now.Claims[loss.Subject{Namespace: v.Spec.ClaimRef.Namespace, Name: v.Spec.ClaimRef.Name}]
		if claim.Volume != v.Name && !loss.Succeeds(claim.Volume, v.Name) {
			names = append(names, v.Name)
		}
	}
	return names
}
