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

	"bastide/internal/operation/destroy"
	"bastide/internal/outcome"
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

// keeper has the probe's lock and deletes its resources.
type keeper struct {
	*beside
	own     *session.Session
	account Account
	sets    []Set
	found   bool      // the bucket existed before this run
	expires time.Time // zero if it does not say
	lock    *session.Lock
	left    []scaleway.Item
}

// look finds out whether a probe runs or has left something. sets are those that this run will add.
func look(ctx context.Context, s *session.Session, sets []Set, account Account) (*keeper, error) {
	k := &keeper{own: s, account: account, sets: sets}
	if err := k.read(ctx); err != nil || !k.found {
		return k, err
	}
	return k, k.free(ctx)
}

// read reads the bucket's tags.
func (k *keeper) read(ctx context.Context) error {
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

func (k *keeper) open(ctx context.Context) (err error) {
	if k.beside, err = openBeside(ctx, k.own, small(k.own.Estate, anyMode, k.sets...), nil, nil); err == nil {
		k.Under(k.lock)
	}
	return err
}

// free refuses while another probe runs.
func (k *keeper) free(ctx context.Context) error {
	holder, err := k.Busy(ctx)
	if err != nil || holder == "" {
		return err
	}
	return outcome.Refuse("another probe of "+k.own.Estate.Name+" runs", holder,
		"wait until it ends; if it was killed, its lock expires after two minutes").Because(ErrRunning)
}

// take takes the lock. The context that it returns ends only if that is lost: an interrupted probe still has
// to delete its resources.
func (k *keeper) take(ctx context.Context) (context.Context, error) {
	ctx = context.WithoutCancel(ctx)
	held, lock, err := k.Lock(ctx)
	if err != nil {
		if busy := k.free(ctx); errors.Is(busy, ErrRunning) {
			return nil, busy
		}
		return nil, err
	}
	k.lock = lock
	if err := k.read(held); err != nil { // another probe may have come and been killed since the look
		k.release(ctx)
		return nil, k.explain(err)
	}
	return held, nil
}

// release does nothing if the bucket is deleted.
func (k *keeper) release(ctx context.Context) {
	if k.lock != nil {
		k.lock.Release(ctx, nil)
	}
}

// label writes into the bucket's tags what a later run has to know.
func (k *keeper) label(ctx context.Context, tags []string) error {
	if len(k.sets) > 0 {
		tags = append(slices.Clone(tags), tagPaid+join(k.sets, " "))
	}
	return k.TagBucket(ctx, tags)
}

// clear deletes all resources but the bucket, and reads that they are gone. created are IDs that a listing
// has to show, once it has caught up.
func (k *keeper) clear(ctx context.Context, title string, created []string) error {
	if err := k.Cloud.DropUntagged(ctx); err != nil {
		return err
	}
	d, _, err := api.LookAgain(ctx, k.Cloud.Caller, k.Cloud.Pace.Settle, func(ctx context.Context) (destroy.Teardown, bool, error) {
		d, err := k.Teardown(ctx, blueprint.DataClasses)
		return d, err == nil && !slices.ContainsFunc(created, func(id string) bool {
			return !slices.ContainsFunc(d.Before.Items, func(it scaleway.Item) bool { return it.CloudID == id })
		}), err
	})
	if err != nil || d.Plan.Empty() {
		return err
	}
	tell, end := k.account(title, len(d.Plan.Actions))
	defer end()
	err = k.DeleteAll(ctx, &d, tell)
	k.left = d.Left()
	return err
}

// finish deletes everything. If the lock was lost, such as on a suspended laptop, it takes it again.
func (k *keeper) finish(held context.Context, created []string) error {
	const title = "delete the resources of the probe"
	err := k.clear(held, title, created)
	if err != nil && held.Err() != nil {
		k.release(held)
		if held, err = k.take(held); err == nil {
			err = k.clear(held, title, nil)
		}
	}
	if err == nil {
		err = k.Retire(held)
	}
	if err != nil {
		return k.explain(err)
	}
	dir := folder(k.own.Estate)
	_ = os.RemoveAll(dir)            // it has only the public key of a bastion that is gone
	_ = os.Remove(filepath.Dir(dir)) // only if that is empty now
	return nil
}

// explain says what may still cost money.
func (k *keeper) explain(err error) error {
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
	return outcome.Fail(what, reason(err), "correct that, then run `bastide probe ENV`: it deletes them first").Because(err)
}

// Sweeping says when the leftovers of a probe are deleted.
type Sweeping struct {
	Expired bool // only after their deadline
	Consent func(context.Context) error
	Account Account
}

// Sweep deletes what a killed probe left, and reports whether there was anything. If there is nothing, it
// makes one call.
func Sweep(ctx context.Context, s *session.Session, o Sweeping) (swept bool, err error) {
	k, err := look(ctx, s, nil, o.Account)
	if err != nil || !k.found || o.Expired && time.Now().Before(k.expires) {
		return false, err
	}
	if err := o.Consent(ctx); err != nil {
		return false, err
	}
	held, err := k.take(ctx)
	if err != nil {
		return false, err
	}
	defer k.release(ctx)
	return true, k.finish(held, nil)
}
