package deleted

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"bastide/internal/addons/expiry"
	"bastide/internal/kube"
	"bastide/internal/kube/reclaim"
	"bastide/internal/scaleway"
)

// keeper plans and makes the changes of waiting volumes.
type keeper struct {
	expiry.Rule
	api   *kube.Client
	useOf func(ctx context.Context, handle string) (scaleway.VolumeUse, error)
}

// change is one patch of a volume.
type change struct {
	reclaim.Waiting
	why     string // if the user has to know
	apply   func(context.Context, *kube.Client) error
	deletes bool
}

// planMarks marks the new volumes, and dates those that no server has. It goes on after one that cannot be read.
func (k keeper) planMarks(ctx context.Context, volumes []core.PersistentVolume) (all []change, unread error) {
	for _, w := range reclaim.WaitingIn(volumes) {
		var use scaleway.VolumeUse
		if w.Since().IsZero() && !w.KeptForever() {
			var err error
			use, err = k.useOf(ctx, w.Spec.CSI.VolumeHandle)
			unread = cmp.Or(unread, err)
		}

		since := slices.MaxFunc([]time.Time{k.Now, use.Detached}, time.Time.Compare) // the clocks may differ
		date := func(ctx context.Context, api *kube.Client) error { return w.Date(ctx, api, since, k.Settings) }
		switch {
		case use.Idle:
			all = append(all, change{Waiting: w, apply: date})
		case !reclaim.IsMarked(&w.PersistentVolume):
			all = append(all, change{Waiting: w, apply: w.Mark})
		}
	}
	return all, unread
}

// planExpiry discards the dated volumes that are due. It keeps one that was used again, as after a restore of etcd by
// another tool, which brings old marks back.
func (k keeper) planExpiry(ctx context.Context, volumes []core.PersistentVolume) (all []change, unread error) {
	waiting := reclaim.WaitingIn(volumes)
	due := k.Due(waiting)
	for _, w := range waiting {
		if due[w.Name] == "" || w.Since().IsZero() {
			continue
		}

		use, err := k.useOf(ctx, w.Spec.CSI.VolumeHandle)
		unread = cmp.Or(unread, err)
		switch {
		case use.Detached.After(w.Since()), w.HasOtherName(volumes):
			all = append(all, change{w, "stays until you delete it, because it was used again", w.KeepForever, false})
		case use.Idle:
			all = append(all, change{w, "is deleted, because " + string(due[w.Name]), w.Discard, true})
		}
	}
	return all, unread
}

// apply leaves a volume that has changed meanwhile to the next round.
func (k keeper) apply(ctx context.Context, changes []change, say func(string)) (failure error) {
	for _, c := range changes {
		switch err := c.apply(ctx, k.api); {
		case apierrors.IsConflict(err):
			say(c.String() + " has changed meanwhile, and is left as it is")
		case err != nil:
			failure = cmp.Or(failure, errors.New(c.String()+" could not be changed: "+kube.Why(err)))
		case c.why != "":
			say(c.String() + " " + c.why)
		}
	}
	return failure
}
