package live

import (
	"context"
	"slices"
	"time"

	"github.com/google/uuid"

	"bastide/internal/command/restore"
	"bastide/internal/command/restore/namespace"
	"bastide/internal/kube/reclaim"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/scaleway"
)

const deployFirst = "deploy the application, wait until its claim is bound, and run the command again"

// isVolumeID reports whether a value of --volume has the form of an ID at Scaleway.
func isVolumeID(value string) bool {
	id, err := uuid.Parse(value)
	return err == nil && id.String() == value
}

// chooseByID gives one claim a volume by its ID. Scaleway does not record whose data it contains, so bastide relies on
// the user.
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
		owner := have.ClaimOf(known.Name)
		if owner != claim && owner != r.As && reclaim.StateOf(known).Kept() {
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
		return outcome.Refuse(what, "the claim "+claim+" has no volume, so bastide cannot tell how "+id+" has to be mounted",
			deployFirst)
	}

	if err := r.requireSnapshot(ctx, v); err != nil {
		return err
	}

	r.add(claim, namespace.Wish{Orphan: namespace.Orphan{Zone: v.Zone, ID: v.ID, Size: v.Size, Like: like}}, v.Created)
	return nil
}

// findOrphan returns the volume with an ID. It refuses one that is not from this estate's claims, or that no pod could
// use.
func (r *claimRestore) findOrphan(ctx context.Context, id string) (v scaleway.BlockVolume, _ error) {
	const what = "nothing was restored"
	all, err := scaleway.Attachments{Cloud: r.survey.Cloud, Inventory: r.survey.Inventory}.Volumes(ctx)
	if err != nil {
		return v, err
	}

	v = all[id]
	switch {
	case !v.OfDriver:
		return v, outcome.Refuse(what, "no claim of "+r.survey.Estate.Name+" has left a volume with the ID "+id,
			advice.Sayf("`%s` lists the volumes without a PersistentVolume", advice.Bastide("doctor", advice.Env)))
	case v.Server != "":
		return v, outcome.Refuse(what, "the volume "+id+" is still attached to a server",
			advice.Sayf("when no pod there uses it, run `%s`, and then this command again", v.DetachCommand()))
	case !slices.Contains(restore.VolumeZones(r.survey.Estate), v.Zone):
		return v, outcome.Refuse(what, "the volume "+id+" is in "+v.Zone+", where no node can run its pod",
			"add a worker in that zone, and run the command again")
	}
	return v, nil
}

// requireSnapshot refuses a volume without a volume snapshot, because mounting it might destroy its data. The storage
// driver encrypts any device without a LUKS header, and creates a file system on any without a known signature.
func (r *claimRestore) requireSnapshot(ctx context.Context, v scaleway.BlockVolume) error {
	saved, err := scaleway.Attachments{Cloud: r.survey.Cloud}.HasSnapshot(ctx, v)
	if err != nil {
		return err
	}
	if saved {
		return nil
	}

	return outcome.Refuse("nothing was restored",
		"the volume "+v.ID+" has no snapshot, and the storage driver formats it if it belongs to another kind of claim",
		advice.Sayf("save it with `%s`, and run this command again; delete that snapshot when you have checked the data",
			v.SnapshotCommand()))
}

// describeOrphans names the volumes that earlier restores created for these claims, that were used after the chosen
// restore point, and that have no PersistentVolume. Their parent volume snapshots say which claim they belong to.
func (r *claimRestore) describeOrphans(ctx context.Context, have *namespace.Storage, taken time.Time) (lines []string) {
	ctx, cancel := context.WithTimeout(ctx, restore.OptionalReadTimeout) // a zone might not answer
	defer cancel()

	all, err := scaleway.Attachments{Cloud: r.survey.Cloud, Inventory: r.survey.Inventory}.Volumes(ctx)
	if err != nil {
		r.cluster.Warn([]string{"not checked: whether a volume without a PersistentVolume has newer data: " + err.Error()})
	}

	claimOf := map[string]string{}
	for _, p := range r.locator.Records() {
		for _, saved := range p.Volumes {
			if saved.Namespace == r.Namespace && slices.Contains(r.Claims, saved.Claim) {
				claimOf[saved.SnapshotID] = saved.Claim
			}
		}
	}

	for id, v := range all {
		claim := claimOf[v.Parent()]
		ofClaim := claim != "" && v.Parent() != "" && v.OfDriver
		if ofClaim && v.Detached.After(taken) && have.Named(id) == nil {
			back := advice.Bastide("restore", advice.Env, "--namespace", r.Namespace, "--claim", claim, "--volume", id)
			lines = append(lines, advice.Sayf("%s had the volume %s until %s, so that may contain newer data; "+
				"`%s` gives it back", claim, id, outcome.Time(v.Detached), back).Text)
		}
	}

	slices.Sort(lines)
	return lines
}
