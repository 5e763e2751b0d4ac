package up

import (
	"context"

	"bastide/internal/operation"
	"bastide/internal/store"
)

// endRestore makes a proposal give up an interrupted restore of a point. While etcd works, such a restore has replaced
// either nothing or everything, so the workers may start.
func (u *up) endRestore(ctx context.Context, v *operation.Survey, p *operation.Proposal) {
	if u.session == nil || !v.Estate.TakesPoints() || !v.Etcd.Works() && !u.Options.NewCluster {
		return
	}
	bucket, err := u.session.Store()
	if err != nil {
		return
	}
	intent, _ := bucket.Intent(ctx) // if it cannot be read now, status goes on naming the restore
	if !intent.OfPoint() {
		return
	}
	p.OtherWork = true
	p.Preface = "up ends the interrupted restore of " + intent.String() + ", and the cluster keeps its present data"
	if p.Plan.Empty() {
		p.Question = "End that restore?"
	}
	p.After(func(ctx context.Context) error { return bucket.SetIntent(ctx, store.Intent{}) })
}
