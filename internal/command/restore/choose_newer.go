package restore

import (
	"context"
	"slices"
	"time"

	"bastide/internal/backup"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/session"
	"bastide/internal/session/lastfile"
	"bastide/internal/store"
)

// refuseOlderThanFile stops a restore that names no etcd snapshot, if destroy left newer data in the environment than
// the bucket contains. The user has to choose, because the file might have been copied from another environment.
func (r *restore) refuseOlderThanFile(v *session.Survey) error {
	if r.Named() || r.agreed || r.committed() {
		return nil
	}

	var chosen time.Time
	if r.source != nil {
		chosen = r.source.Time
	}
	file := lastfile.After(v.Estate.Dir, chosen, v.Simulated)
	if file == "" {
		return nil
	}

	fromFile := advice.Bastide("restore", advice.Env, "--file", file)
	if r.source == nil {
		return outcome.Refuse("nothing was restored", "the bucket contains no suitable snapshot, but destroy left "+file,
			advice.Sayf("run `%s`", fromFile))
	}

	return outcome.Refuse("nothing was restored",
		"destroy left "+file+", which is newer than the bucket's snapshot "+r.source.ID,
		advice.Sayf("run `%s`; to go back to the older data, run `%s`", fromFile, r.commandFor(r.source.ID)))
}

// refuseRepeatedDestroy stops a restore that names no etcd snapshot, if its source is from a later run of destroy. The
// user has to choose, because each of the two snapshots might contain data that the other lacks.
func (r *restore) refuseRepeatedDestroy() error {
	first := r.firstOfDestroy
	if r.Named() || r.agreed || r.committed() || first.ID == "" || !r.source.Time.After(first.Taken) {
		return nil
	}

	return outcome.Refuse("nothing was restored",
		"destroy ran more than once, so the snapshot "+r.source.ID+" may lack Services and claims that it had deleted",
		advice.Sayf("for the data from before its first run, run `%s`; for what was written since, run `%s`",
			r.commandFor(first.ID), r.commandFor(r.source.ID)))
}

// commandFor returns the command that restores an etcd snapshot from the store that this restore reads.
func (r *restore) commandFor(id string) advice.Command {
	command := advice.Bastide("restore", advice.Env, "--snapshot", id)
	if r.FromReplica() {
		return command.With("--from", r.From)
	}
	return command
}

// keepEarlierRestores switches to the etcd snapshot that a restore of a namespace or of claims took at its end, if that
// is newer than the source. choose leaves those out, because it runs before it is known that etcd is lost.
func (r *restore) keepEarlierRestores(ctx context.Context) (changed bool, _ error) {
	all, err := r.target.List(ctx, r.From)
	if err != nil {
		return false, err
	}

	before := r.Wish().Before
	chosen := slices.IndexFunc(all, func(s store.Snapshot) bool { return r.source != nil && s.ID == r.source.ID })
	for _, snap := range slices.Backward(all[chosen+1:]) {
		tooNew := !before.IsZero() && snap.Taken.After(before)
		if !snap.ForRescue() || tooNew || snap.Bad != "" {
			continue
		}

		if err := r.useSnapshot(ctx, snap.ID); !backup.Damaged(err) {
			return true, err
		}
		r.User.Notice("skipping the damaged snapshot " + snap.ID)
	}
	return false, nil
}
