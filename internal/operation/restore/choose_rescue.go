package restore

import (
	"context"
	"slices"

	"bastide/internal/operation/backup"
	"bastide/internal/store"
)

// keepEarlierRestores switches to the etcd snapshot that a restore of a namespace or of claims took at its end, if that
// is newer than the source. choose leaves those out, because it runs before it is known that etcd is lost.
func (r *restore) keepEarlierRestores(ctx context.Context) (changed bool, _ error) {
	all, err := r.target.List(ctx, r.From)
	if err != nil {
		return false, err
	}

	before := r.wish().Before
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
