package live

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"bastide/internal/backup/loss"
	"bastide/internal/backup/source"
	"bastide/internal/command/restore"
	"bastide/internal/command/restore/namespace"
	"bastide/internal/kube/reclaim"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/store"
)

func (r *claimRestore) subject(claim string) loss.Subject {
	return loss.Subject{Namespace: r.Namespace, Name: claim}
}

// add records which data a claim gets, and notes the kept volumes that might be newer than asOf.
func (r *claimRestore) add(claim string, wish namespace.Wish, asOf time.Time) {
	wish.Claim = cmp.Or(r.As, claim)
	wish.Beside = r.As != ""
	r.swap.Wishes = append(r.swap.Wishes, wish)
	r.skipped = append(r.skipped, r.locator.Skipped(r.subject(claim), asOf, wish.Volume)...)
}

// chooseVolumes assigns the named volumes to the claims. A claim only gets a volume that it has used, so that a mistake
// cannot expose the data of another namespace.
func (r *claimRestore) chooseVolumes(have *namespace.Storage) error {
	for _, claim := range r.Claims {
		i := slices.IndexFunc(r.Volumes, func(v string) bool {
			owner := have.ClaimOf(v)
			ofNewClaim := r.As != "" && owner == r.As
			return owner == claim || ofNewClaim
		})
		if i < 0 {
			return outcome.Refuse("nothing was restored", "--volume names no PersistentVolume that "+claim+" has had",
				advice.Sayf("`%s` shows each with its claim", advice.Kubectl("get", "persistentvolumes")))
		}

		var created time.Time
		if v := have.Named(r.Volumes[i]); v != nil {
			created = v.CreationTimestamp.Time
		}
		r.add(claim, namespace.Wish{Volume: r.Volumes[i]}, created)
	}
	return nil
}

// choosePoint finds the restore point for the claims, and the data of each claim in it.
func (r *claimRestore) choosePoint(ctx context.Context, have *namespace.Storage) error {
	var claims []store.PointVolume
	for _, name := range r.Claims {
		claim := store.PointVolume{Namespace: r.Namespace, Claim: name}
		if v := have.VolumeOf(name); v != nil {
			claim.Volume = v.Name
			claim.Zone, claim.VolumeID, _ = reclaim.HandleOf(v).Cut()
		}
		claims = append(claims, claim)
	}

	backups, err := restore.ReadCatalog(ctx, r.cluster.Env, r.Wish())
	if err != nil {
		return err
	}

	continued := r.Point != "" && r.Point == r.open.Point
	b, err := backups.Choose(ctx, r.Wish(), func() (source.Backup, error) { return r.pick(backups, claims) })
	if err != nil && !continued { // an earlier run might have created the volumes
		return err
	}

	r.Point = cmp.Or(b.ID, r.Point)
	if !r.open.Exists() { // a continued restore finds its volumes by their names
		r.orphans = r.describeOrphans(ctx, have, b.Taken)
	}
	if r.As == "" {
		r.result.NewerPoint = backups.NewerThan(r.Point)
	}

	data := r.volumes.Choose(ctx, backups, r.Wish(), claims, restore.VolumeZones(r.survey.Estate))
	finder := r.namespaceSource // a copy, because objectsIn changes the options
	objects, err := finder.objectsIn(ctx, backups)
	if err != nil {
		if outcome.CodeOf(err) != outcome.Refused {
			return err
		}
		r.cluster.Notice("the new volumes are mounted like the current ones, " +
			"because their settings could not be read from the restore point: " + err.Error())
	}

	for _, name := range r.Claims {
		r.add(name, namespace.Wish{Data: data[name], Objects: objects}, data[name].Backup.Taken)
	}
	return nil
}

// pick chooses the restore point. If the user has named none, a claim that has lost its data gets nothing older or
// worse than status would advise.
func (r *claimRestore) pick(backups *restore.Catalog, claims []store.PointVolume) (source.Backup, error) {
	r.locator.compare(backups, r.keptWithoutPoint(backups, claims))

	wish := r.Wish()
	lost := slices.ContainsFunc(r.Claims, func(name string) bool { return r.locator.Newest(r.subject(name)).Found() })
	if r.Named() || !lost {
		return backups.Claims(wish, claims)
	}

	wish.After = r.locator.Now.Restored
	b, err := backups.Claims(wish, claims)
	if r.As != "" || r.FromReplica() {
		return b, err
	}

	// A kept volume is offered even if no restore point was found.
	if refusalErr := r.refuseToSkipVolumes(b.ID); refusalErr != nil {
		return b, refusalErr
	}
	return b, err
}

// refuseToSkipVolumes lets the user choose between a claim's kept volume and an older restore point, because the claim
// might have been deleted for being damaged. point is the one that bastide would use, if any.
func (r *claimRestore) refuseToSkipVolumes(point string) error {
	var claims []string
	var latest source.Claim
	fromVolumes := advice.Bastide("restore", advice.Env, "--namespace", r.Namespace)
	for _, name := range r.Claims {
		if newest := r.locator.Newest(r.subject(name)); newest.Volume != "" {
			claims = append(claims, name)
			fromVolumes = fromVolumes.With("--claim", name, "--volume", newest.Volume)
			point = cmp.Or(point, newest.Backup.Point)
			latest = r.locator.Claim(r.Wish(), store.PointVolume{Namespace: r.Namespace, Claim: name})
		}
	}
	if len(claims) == 0 {
		return nil
	}

	do := advice.Sayf("for the last write before that, run `%s`", fromVolumes)
	if point != "" {
		do = do.And(advice.Say("for the data of a restore point, add --point " + point))
	}
	if latest.Earlier != nil && latest.State.Usable() {
		do = do.And(advice.Say("for the data written since the claim was recreated empty, add --point " + latest.Backup.ID))
	}
	return outcome.Refuse("nothing was restored",
		"these claims were deleted, and their volumes are retained: "+strings.Join(claims, ", "), do)
}

// keptWithoutPoint returns the kept volumes of the claims that no restore point includes. Those claims have no other
// data.
func (r *claimRestore) keptWithoutPoint(backups *restore.Catalog, claims []store.PointVolume) (kept []string) {
	for _, claim := range claims {
		if backups.Claim(r.Wish(), claim).State.Usable() {
			continue
		}
		for _, v := range r.locator.Skipped(r.subject(claim.Claim), time.Time{}, "") {
			kept = append(kept, v.Name)
		}
	}
	return kept
}
