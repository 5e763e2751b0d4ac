package restore

import (
	"context"
	"slices"
	"time"

	"bastide/internal/addons"
	"bastide/internal/addons/restored"
	"bastide/internal/backup"
	"bastide/internal/command/restore/reconcile"
	"bastide/internal/kube"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/activity"
	"bastide/internal/outcome/advice"
	"bastide/internal/talos/snapshot"
)

// holdsAddOns reports whether the restore keeps the applications as they are in the backup. The default in the file
// applies only to a rollback, because a rescue or a rebuild follows the loss of servers, and not a bad release.
func (r *restore) holdsAddOns() bool {
	switch {
	case r.HoldAddOns != nil:
		return *r.HoldAddOns
	case r.earlier.Exists():
		return r.earlier.HoldAddOns
	}

	return r.Last.Estate.HoldsAddOns() && !r.rescues() && !r.scope.moved
}

// addOnChanges says what a restore does to the add-ons that differ from its source.
type addOnChanges struct {
	addons.BackupComparison
	err    error // why the add-ons could not be compared
	edited bool  // the holds differ from those in the data
}

// compareAddOns compares the add-ons with the backup, and adds new holds to those that the backup already contains.
// --hold-add-ons=false drops the existing holds.
func (r *restore) compareAddOns(v *operation.Survey, d *Data) (c addOnChanges) {
	c.BackupComparison, c.err = r.target.CompareAddOns(v, d)
	if r.HoldAddOns != nil && !*r.HoldAddOns {
		c.edited = len(c.Holds) > 0
		c.Holds = nil
	}

	for _, diff := range c.Differing {
		if r.holdsAddOns() && !c.holds(diff.AddOn) {
			c.Holds = append(c.Holds, restored.Hold{AddOn: diff.AddOn, Backup: d.Name})
			c.edited = true
		}
	}
	return c
}

func (c addOnChanges) holds(addOn string) bool {
	return slices.ContainsFunc(c.Holds, func(h restored.Hold) bool { return h.AddOn == addOn })
}

// describe returns the sentences of the confirmation prompt about the held add-ons, and about the applied ones.
func (c addOnChanges) describe() (held, applied []string) {
	if c.err != nil {
		return nil, []string{"Your add-ons could not be compared with the backup, so their Jobs and hooks may run: " +
			c.err.Error()}
	}

	for _, diff := range c.Differing {
		text := "The add-on " + diff.AddOn + " " + string(diff.How)

		runs := joinFew(diff.Runs) // its Jobs and hooks
		switch {
		case c.holds(diff.AddOn) && runs != "":
			held = append(held, text+", and is held back, so the restore does not run "+runs)
		case c.holds(diff.AddOn):
			held = append(held, text+", and is held as it is in the backup")
		case diff.How == addons.Removed: // no restore deletes it
		case diff.How == addons.Uncompared: // it is not applied either
		case runs != "":
			applied = append(applied, text+", and is applied from the current file, which runs "+runs)
		default:
			applied = append(applied, text+", and is applied from the current file")
		}
	}

	if len(applied) > 0 {
		applied = append(applied, "If a release did the damage, revert the file first, or add --hold-add-ons")
	}
	return held, applied
}

// writeHolds puts the holds into the data with which etcd is about to start.
func (r *restore) writeHolds(v *operation.Survey) error {
	c := r.compareAddOns(v, r.source)
	switch {
	case c.err != nil && r.holdsAddOns():
		return cannotHold(c.err)
	case c.edited:
		if err := r.target.WriteHolds(r.source, c.Holds); err != nil {
			return cannotHold(err)
		}
	}
	return nil
}

// refuseLateHold refuses --hold-add-ons if an earlier run has already started etcd without holds.
func (r *restore) refuseLateHold() error {
	wantsHold := r.HoldAddOns != nil && *r.HoldAddOns
	if r.etcd != replacedEarlier || !wantsHold || r.earlier.HoldAddOns {
		return nil
	}

	return outcome.Refuse("it is too late to hold the add-ons",
		"an earlier run of this restore has started etcd without --hold-add-ons, and may have applied some of them",
		"revert the release in the file, and run the command without that flag; if its Job has run, restore once more")
}

// cannotHold adds advice to an error. It returns nil if err is nil.
func cannotHold(err error) error {
	if err == nil {
		return nil
	}

	why, do := outcome.Explain(err)
	return outcome.Fail("could not hold the add-ons as they are in the backup", why,
		do.And(advice.Say("if the fault is in the backup and not in your add-ons, add --hold-add-ons=false")))
}

func (c cluster) CompareAddOns(v *operation.Survey, d *Data) (addons.BackupComparison, error) {
	keys, err := backup.KeysOf(c.Session)
	if err != nil {
		return addons.BackupComparison{}, err
	}

	return v.AddOns.CompareWithBackup(func(chosen func(string) bool) ([]*kube.Object, error) {
		objects, _, err := snapshot.Objects(d.file, keys, chosen)
		return objects, err
	})
}

func (c cluster) WriteHolds(d *Data, holds []restored.Hold) error {
	keys, err := backup.KeysOf(c.Session)
	if err != nil {
		return err
	}
	return keys.PutConfigMap(d.file, restored.HoldsConfigMap(holds), time.Now())
}

func (c cluster) ReadHolds(ctx context.Context, v *operation.Survey) []restored.Hold {
	holds, err := v.AddOns.Holds(ctx)
	if err != nil {
		c.Notice("not checked: which add-ons are held (status also shows this): " + err.Error())
	}
	return holds
}

func (c cluster) AwaitRemoved(ctx context.Context, v *operation.Survey) error {
	removed, err := v.AddOns.RemovedHolds(ctx)
	if err != nil {
		return outcome.Fail("could not read which add-ons are held", err.Error(),
			advice.Sayf("run `%s`", advice.Bastide("restore", advice.Env, "--continue"))).Because(err)
	}
	if len(removed) == 0 {
		return nil
	}

	defer activity.Begin(ctx, "waiting for the held add-ons that have left the file")()
	stop := reconcile.New(v.Survey, c.Notice).Start(ctx) // their volumes may have to move
	defer stop()

	for _, h := range removed {
		if err := v.AddOns.AwaitRemoved(ctx, h.AddOn); err != nil {
			return err
		}
	}
	return nil
}
