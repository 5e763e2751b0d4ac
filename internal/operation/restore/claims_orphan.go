package restore

import (
	"context"
	"slices"
	"time"

	"github.com/google/uuid"

	"bastide/internal/operation/restore/namespace"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/scaleway"
)

// isVolumeID reports whether a value of --volume has the form of an ID at Scaleway.
func isVolumeID(value string) bool {
	id, err := uuid.Parse(value)
	return err == nil && id.String() == value
}

// chooseByID gives one claim a volume at Scaleway. Nothing there says whose data that is, so the user's word counts.
func (r *claimRestore) chooseByID(ctx context.Context, have *namespace.Storage) error {
	const what = "nothing was restored"
	if len(r.Claims) > 1 {
		return outcome.Refuse(what, "the ID of a volume does not say which claim it belongs to",
			"run the command once for each claim")
	}
	claim := r.Claims[0]
	id := r.Volumes[0]

	known := have.Named(id)
	if known != nil && have.ClaimOf(known.Name) == "" {
		return outcome.Refuse(what, "the volume "+id+" belongs to the PersistentVolume "+known.Name+
			", which no claim of "+r.Namespace+" has used",
			advice.Sayf("`%s` shows each with its claim", advice.Kubectl("get", "persistentvolumes")))
	}
	if known != nil {
		if owner := have.ClaimOf(known.Name); owner != claim && owner != r.As {
			r.cluster.Warn([]string{"warning: the volume " + id + " was last used by the claim " + owner + ", which loses it"})
		}
		r.add(claim, namespace.Wish{Volume: known.Name}, time.Time{})
		return nil
	}

	v, err := r.findOrphan(ctx, id)
	if err != nil {
		return err
	}

	// A guess could cost the data: the storage driver formats a raw volume that it is asked to mount.
	like := have.AnyVolumeOf(claim)
	if like == nil {
		return outcome.Refuse(what, "the claim "+claim+" has no volume, so nothing says how "+id+" has to be mounted",
			"deploy the application, wait until that claim is bound, and run the command again")
	}

	if have.MayFormat(like) {
		if err := r.requireSnapshot(ctx, v); err != nil {
			return err
		}
	}

	r.add(claim, namespace.Wish{Orphan: namespace.Orphan{Zone: v.Zone, ID: v.ID, Size: v.Size, Like: like}}, v.Created)
	return nil
}

// findOrphan refuses a volume that is not of this estate's claims, or that no pod could use.
func (r *claimRestore) findOrphan(ctx context.Context, id string) (v scaleway.BlockVolume, _ error) {
	const what = "nothing was restored"
	all, err := scaleway.Attachments{Cloud: r.survey.Cloud, Inventory: r.survey.Inventory}.Volumes(ctx)
	if err != nil {
		return v, err
	}

	switch v = all[id]; {
	case !v.OfDriver:
		return v, outcome.Refuse(what, "no claim of "+r.survey.Estate.Name+" has left a volume with the ID "+id,
			advice.Sayf("`%s` lists the volumes without a PersistentVolume", advice.Bastide("doctor", advice.Env)))
	case v.Server != "":
		return v, outcome.Refuse(what, "the volume "+id+" is still attached to a server",
			advice.Sayf("when no pod there uses it, run `%s`, and then this command again", v.DetachCommand()))
	case !slices.Contains(volumeZones(r.survey.Estate), v.Zone):
		return v, outcome.Refuse(what, "the volume "+id+" is in "+v.Zone+", where no node can run its pod",
			"add a worker in that zone, and run the command again")
	}
	return v, nil
}

// requireSnapshot refuses a volume whose data has no second copy.
func (r *claimRestore) requireSnapshot(ctx context.Context, v scaleway.BlockVolume) error {
	saved, err := scaleway.Attachments{Cloud: r.survey.Cloud}.HasSnapshot(ctx, v)
	if saved || err != nil {
		return err
	}

	return outcome.Refuse("nothing was restored",
		"the cluster has encrypted or raw volumes, and the storage driver formats "+v.ID+" if it is of another kind",
		advice.Sayf("save it with `%s`, and run this command again; delete that snapshot when you have checked the data",
			v.SnapshotCommand()))
}
