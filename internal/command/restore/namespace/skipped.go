package namespace

import (
	"context"
	"slices"

	core "k8s.io/api/core/v1"

	"bastide/internal/backup/loss"
	"bastide/internal/kube"
	"bastide/internal/kube/reclaim"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
)

// Skipped are kept volumes that may contain newer data than a restore gives their claims. The restore ends the loss
// that has kept them from expiring, so it names them, and keeps them until a person deletes them.
type Skipped loss.KeptVolumes

// Lines returns a sentence for each volume, without a full stop.
func (all Skipped) Lines() (lines []string) {
	for _, v := range all {
		lines = append(lines, advice.Sayf("the retained volume %s of %s may contain newer data, which this restore does not "+
			"use; it is kept until you delete it, and `%s` gives it to the claim", v.Name, v.Spec.ClaimRef.Name,
			reclaim.Waiting{PersistentVolume: v}.RestoreCommand()).Text)
	}
	return lines
}

// Keep cancels the expiry of the volumes. It reads them again, because maintain marks volumes without the lock.
func (all Skipped) Keep(ctx context.Context, api *kube.Client) error {
	if len(all) == 0 {
		return nil
	}

	volumes, _, err := reclaim.List(ctx, api)
	if err != nil {
		return unread("the retained volumes", err)
	}

	for _, w := range reclaim.WaitingIn(volumes) {
		if w.KeptForever() || !all.has(w.Name) {
			continue
		}
		if err := w.KeepForever(ctx, api); err != nil {
			return outcome.Fail("no data was restored, because "+w.String()+" could not be kept from expiring",
				kube.Why(err), "run the command again")
		}
	}
	return nil
}

func (all Skipped) has(name string) bool {
	return slices.ContainsFunc(all, func(v core.PersistentVolume) bool { return v.Name == name })
}

// Skipped returns the skipped volumes of the claims that the restore creates. For a deleted namespace, it adds the
// volumes of claims that are newer than the etcd snapshot.
func (s *Survey) Skipped() (all Skipped) {
	for _, c := range s.claims {
		asOf := s.Data[c.GetName()].Backup.Taken
		chosen := ""
		if c.retained {
			asOf = c.old.CreationTimestamp.Time
			chosen = c.old.Name
		}
		all = append(all, s.Locator.Skipped(s.subject(c.Object), asOf, chosen)...)
	}

	for _, v := range s.Locator.Kept {
		newer := s.Content.Snapshot != NoSnapshot && !v.CreationTimestamp.Time.Before(s.Content.Taken)
		unknown := !s.Content.hasClaim(v.Spec.ClaimRef.Name) && !slices.Contains(s.Content.named, v.Name)
		if s.live == nil && newer && unknown {
			all = append(all, v)
		}
	}
	return all
}

func (s *Survey) subject(claim *kube.Object) loss.Subject {
	return loss.Subject{Namespace: s.name(), Name: claim.GetName()}
}
