package restore

import (
	"context"
	"fmt"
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

	older := advice.Bastide("restore", advice.Env, "--snapshot", r.source.ID)
	if r.FromReplica() {
		older = older.With("--from", r.From)
	}
	return outcome.Refuse("nothing was restored",
		"destroy left "+file+", which is newer than the bucket's snapshot "+r.source.ID,
		advice.Sayf("run `%s`; to go back to the older data, run `%s`", fromFile, older))
}

// noteRepeatedDestroy names the etcd snapshot from the first run of destroy, if the newest one is from a later run.
func (r *restore) noteRepeatedDestroy(all []store.Snapshot) {
	first, found := store.FirstOfDestroy(all)
	if found && !r.Named() && first.Taken.Before(r.newest) {
		r.User.Notice(fmt.Sprintf("destroy ran more than once, so the newest snapshot may lack Services and claims; "+
			"for the data from before its first run, add --snapshot %s", first.ID))
	}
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
