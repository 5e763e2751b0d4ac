package probe

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"bastide/internal/command/destroy"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/api"
	"bastide/internal/session"
)

// tagPaid is on the probe's bucket, and names the sets that may have created something. A teardown fails
// if its key cannot read their products.
const tagPaid = "bastide:paid="

// ErrRunning means that another probe of the estate runs. It deletes its own resources.
var ErrRunning = errors.New("another probe runs")

// cleaner holds the probe's lock and deletes its resources.
type cleaner struct {
	*probeSession
	userSession *session.Session
	progress    ProgressFunc
	sets        []Set
	found       bool      // the bucket existed before this run
	expires     time.Time // zero if it does not say
	lock        *session.Lock
	left        []scaleway.Item
}

// newCleaner returns a cleaner that knows whether an earlier probe has left something. It refuses if another probe
// runs. sets are those that this run will add.
func newCleaner(ctx context.Context, s *session.Session, sets []Set, account ProgressFunc) (*cleaner, error) {
	k := &cleaner{userSession: s, progress: account, sets: sets}
	if err := k.readTags(ctx); err != nil || !k.found {
		return k, err
	}
	return k, k.refuseIfRunning(ctx)
}

// readTags learns from the bucket's tags which paid sets an earlier probe ran, and when it expires.
func (k *cleaner) readTags(ctx context.Context) error {
	if err := k.open(ctx); err != nil {
		return err
	}
	tags, found, err := k.BucketTags(ctx)
	if err != nil {
		return err
	}
	if k.lock == nil {
		k.found = found
	}
	for _, tag := range tags {
		if names, ok := strings.CutPrefix(tag, tagPaid); ok {
			k.sets = slices.DeleteFunc(slices.Clone(Paid), func(s Set) bool {
				return !slices.Contains(k.sets, s) && !slices.Contains(strings.Fields(names), string(s))
			})
		}
		if text, ok := strings.CutPrefix(tag, blueprint.TagExpires); ok {
			k.expires, _ = time.Parse(time.RFC3339, text)
		}
	}
	return k.open(ctx)
}

// open opens the session for the resources of k.sets.
func (k *cleaner) open(ctx context.Context) (err error) {
	k.probeSession, err = openProbeSession(ctx, k.userSession,
		probeEstate(k.userSession.Estate, anyMode, k.sets...), nil, nil)
	if err == nil {
		k.Under(k.lock)
	}
	return err
}

// refuseIfRunning refuses while another probe runs.
func (k *cleaner) refuseIfRunning(ctx context.Context) error {
	holder, err := k.Busy(ctx)
	if err != nil || holder == "" {
		return err
	}
	return outcome.Refuse("another probe of "+k.userSession.Estate.Name+" runs", holder,
		"wait until it ends; if it was killed, its lock expires after two minutes").Because(ErrRunning)
}

// takeLock takes the lock. The context that it returns ends only if that is lost: an interrupted probe still has
// to delete its resources.
func (k *cleaner) takeLock(ctx context.Context) (context.Context, error) {
	ctx = context.WithoutCancel(ctx)
	held, lock, err := k.Lock(ctx)
	if err != nil {
		if busy := k.refuseIfRunning(ctx); errors.Is(busy, ErrRunning) {
			return nil, busy
		}
		return nil, err
	}
	k.lock = lock
	if err := k.readTags(held); err != nil { // another probe may have come and been killed since the first reading
		k.release(ctx)
		return nil, k.leftoverError(err)
	}
	return held, nil
}

// release does nothing if the bucket is deleted.
func (k *cleaner) release(ctx context.Context) {
	if k.lock != nil {
		k.lock.Release(ctx, nil)
	}
}

// writeTags writes into the bucket's tags what a later run has to know.
func (k *cleaner) writeTags(ctx context.Context, tags []string) error {
	if len(k.sets) > 0 {
		tags = append(slices.Clone(tags), tagPaid+join(k.sets, " "))
	}
	return k.TagBucket(ctx, tags)
}

// deleteResources deletes all resources but the bucket, and checks that they are gone. Listings can lag behind, so it
// first waits for them to show the IDs in created.
func (k *cleaner) deleteResources(ctx context.Context, title string, created []string) error {
	if err := k.Cloud.DropUntagged(ctx); err != nil {
		return err
	}
	d, _, err := api.LookAgain(ctx, k.Cloud.Caller, k.Cloud.Pace.Settle,
		func(ctx context.Context) (destroy.Teardown, bool, error) {
			d, err := k.Teardown(ctx, blueprint.DataClasses)
			return d, err == nil && !slices.ContainsFunc(created, func(id string) bool {
				return !slices.ContainsFunc(d.Before.Items, func(it scaleway.Item) bool { return it.CloudID == id })
			}), err
		})
	if err != nil || d.Plan.Empty() {
		return err
	}
	tell, end := k.progress(title, len(d.Plan.Actions))
	defer end()
	err = k.DeleteAll(ctx, &d, tell)
	k.left = d.Left()
	return err
}

// finish deletes everything. If the lock was lost, such as on a suspended laptop, it takes it again.
func (k *cleaner) finish(held context.Context, created []string) error {
	const title = "delete the resources of the probe"
	err := k.deleteResources(held, title, created)
	if err != nil && held.Err() != nil {
		k.release(held)
		if held, err = k.takeLock(held); err == nil {
			err = k.deleteResources(held, title, nil)
		}
	}
	if err == nil { // last, so that a stuck backup keeps no server running
		err = scaleway.DeleteProbeBackups(held, k.Cloud)
	}
	if err == nil {
		err = k.Retire(held)
	}
	if err != nil {
		return k.leftoverError(err)
	}
	dir := folder(k.userSession.Estate)
	_ = os.RemoveAll(dir)            // it has only the public key of a bastion that is gone
	_ = os.Remove(filepath.Dir(dir)) // only if that is empty now
	return nil
}

// leftoverError turns a failed deletion into an error that names what may still cost money.
func (k *cleaner) leftoverError(err error) error {
	what := "resources of the probe may be left"
	if len(k.left) > 0 {
		var names []string
		for _, it := range k.left {
			if it.Kind.Facts().PartOf == "" {
				names = append(names, fmt.Sprintf("%s %s", it.Kind, it.CloudID))
			}
		}
		what = "resources of the probe are left: " + strings.Join(names, ", ")
	}
	return outcome.Fail(what, reason(err),
		advice.Sayf("correct that, then run `%s`: it deletes them first", advice.Bastide("probe", advice.Env))).Because(err)
}

// Sweeping says when the leftovers of a probe are deleted.
type Sweeping struct {
	Expired  bool // only after their deadline
	Consent  func(context.Context) error
	Progress ProgressFunc
}

// Sweep deletes what a killed probe left, and reports whether there was anything. If there is nothing, it
// makes one call.
func Sweep(ctx context.Context, s *session.Session, o Sweeping) (swept bool, err error) {
	k, err := newCleaner(ctx, s, nil, o.Progress)
	if err != nil || !k.found || (o.Expired && time.Now().Before(k.expires)) {
		return false, err
	}
	if err := o.Consent(ctx); err != nil {
		return false, err
	}
	held, err := k.takeLock(ctx)
	if err != nil {
		return false, err
	}
	defer k.release(ctx)
	return true, k.finish(held, nil)
}
