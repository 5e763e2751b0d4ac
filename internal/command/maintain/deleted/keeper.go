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

	needsUnknown bool // a volume may be needed although the rule does not say so
}

// change is one patch of a volume.
type change struct {
	reclaim.Waiting
	why     string // if the user has to know
	apply   func(context.Context, *kube.Client) error
	deletes bool
}

// planMarks marks the new volumes, dates those that no server has, and records which are needed. It goes on after one
// that cannot be read.
func (k keeper) planMarks(ctx context.Context, volumes []core.PersistentVolume) (all []change, unread error) {
	for _, w := range reclaim.WaitingIn(volumes) {
		c, err := k.planMark(ctx, w)
		unread = cmp.Or(unread, err)
		if c.apply != nil {
			all = append(all, c)
		}
	}
	return all, unread
}

// planMark returns a change without a function if the volume has the right marks.
func (k keeper) planMark(ctx context.Context, w reclaim.Waiting) (c change, unread error) {
	needed := k.Needed[w.Name]
	undated := w.Since().IsZero()
	needEnds := w.Need() == reclaim.Needed && !needed && !k.needsUnknown

	var use scaleway.VolumeUse
	if (undated || needEnds) && !w.KeptForever() {
		use, unread = k.useOf(ctx, string(reclaim.HandleOf(&w.PersistentVolume)))
	}
	since := slices.MaxFunc([]time.Time{k.Now, use.Detached}, time.Time.Compare) // the clocks may differ

	c.Waiting = w
	switch {
	case use.Idle && undated && needed:
		c.apply = func(ctx context.Context, api *kube.Client) error { return w.DateAsNeeded(ctx, api, since, k.Settings) }
	case use.Idle && undated:
		c.apply = func(ctx context.Context, api *kube.Client) error { return w.Date(ctx, api, since, k.Settings) }
	case use.Idle && use.Detached.After(w.Since()): // a new date would hide that
		c = usedAgain(w)
	case use.Idle:
		c.why = "is no longer needed, so the period of addons.storage.keepDeleted starts now"
		c.apply = func(ctx context.Context, api *kube.Client) error { return w.EndNeed(ctx, api, since) }
	case needed && w.Need() != reclaim.Needed && !w.KeptForever():
		c.apply = w.BeginNeed
	case !reclaim.IsMarked(&w.PersistentVolume):
		c.apply = w.Mark
	}
	return c, unread
}

func usedAgain(w reclaim.Waiting) change {
	return change{Waiting: w, why: "stays until you delete it, because it was used again", apply: w.KeepForever}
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

		use, err := k.useOf(ctx, string(reclaim.HandleOf(&w.PersistentVolume)))
		unread = cmp.Or(unread, err)
		switch {
		case use.Detached.After(w.Since()), w.HasOtherName(volumes):
			all = append(all, usedAgain(w))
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
