package session

import (
	"context"
	"net/http"
	"strings"
	"time"

	"github.com/minio/minio-go/v7/pkg/tags"

	"bastide/internal/blueprint"
	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/run"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/objects"
	"bastide/internal/talos"
)

// Beside is a session for an estate without a file and without a cluster, such as that of a probe. Its
// caller applies single steps. Sessions of one such estate share its lock.
type Beside struct {
	s *Session
	// Cloud, and everything else here, changes nothing without the lock.
	Cloud *scaleway.Cloud
}

// Beside opens another estate with this session's credentials. It makes no call. What it creates has further
// tags, and some variables have other values.
func (s *Session) Beside(ctx context.Context, e *estate.Estate, also []string, variables map[string]string) (*Beside, error) {
	c := Config{Path: s.config.Path, UserAgent: s.config.UserAgent, Command: s.config.Command, Writes: true,
		Notice: s.config.Notice, Step: s.config.Step, Learnt: s.config.Learnt, LookupEnv: func(name string) (string, bool) {
			if value, ok := variables[name]; ok {
				return value, true
			}
			return s.config.LookupEnv(name)
		}}
	other := &Session{Estate: e, config: c}
	other.image = other.imageLayer()
	other.tenant.failed = true // the only cluster that a teardown could find is that of the file
	o := other.reach()
	o.Decorators = append(o.Decorators, api.Guard(other.beforeChange), func(next http.RoundTripper) http.RoundTripper { return answered{next} })
	var err error
	if other.cloud, _, err = scaleway.New(ctx, o); err != nil {
		return nil, err
	}
	other.cloud.Also(also)
	other.cloud.Answers = answers
	_, err = other.Store()
	return &Beside{s: other, Cloud: other.cloud}, err
}

// answered lets a change that is on its way get its answer after an interruption. Otherwise a resource could
// appear after the teardown has looked for it.
type answered struct{ next http.RoundTripper }

func (a answered) RoundTrip(req *http.Request) (*http.Response, error) {
	if err := req.Context().Err(); err != nil {
		return nil, err
	}
	if req.Method == http.MethodGet {
		return a.next.RoundTrip(req)
	}
	ctx, cancel := context.WithCancelCause(context.WithoutCancel(req.Context()))
	context.AfterFunc(req.Context(), func() {
		time.AfterFunc(forAnswer, func() { cancel(context.DeadlineExceeded) })
	})
	return a.next.RoundTrip(req.WithContext(ctx))
}

// forAnswer is how long such a change is waited for.
const forAnswer = 30 * time.Second

// Close closes the door, if it is open.
func (b *Beside) Close() { _ = b.s.Close() }

// Graph has the steps of the estate.
func (b *Beside) Graph() (*blueprint.Graph, error) { return b.s.Draft() }

// Busy returns who holds the lock; empty if no living run does.
func (b *Beside) Busy(ctx context.Context) (string, error) {
	lock, err := b.s.kept.Current(ctx)
	if err != nil || lock == nil || lock.Expired || lock.Ended {
		return "", err
	}
	return lock.String(), nil
}

// Lock creates the estate's bucket and takes the lock in it.
func (b *Beside) Lock(ctx context.Context) (context.Context, *Lock, error) { return b.s.Lock(ctx) }

// Under lets this session work under the lock that another one of the same estate took.
func (b *Beside) Under(h *Lock) { b.s.lock.Store(h) }

// Apply creates the resource of a step.
func (b *Beside) Apply(ctx context.Context, step blueprint.Step, known plan.Known) (plan.Observed, error) {
	var layer run.Executor = b.Cloud
	switch step.Kind.Facts().Layer {
	case blueprint.LayerImages:
		layer = b.s.image
	case blueprint.LayerDisks:
		layer = b.s.disks()
	}
	return b.s.locked(layer).Apply(ctx, plan.Action{Step: step, Op: plan.Create}, known)
}

// Dialer connects to nodes. In a private estate it needs OpenDoor first, or the first connection takes long.
func (b *Beside) Dialer(ctx context.Context, g *blueprint.Graph, known plan.Known) talos.Dialer {
	return b.s.dialer(ctx, &Survey{Inventory: &scaleway.Inventory{}, Graph: g, known: known})
}

// OpenDoor logs in to the bastion.
func (b *Beside) OpenDoor(ctx context.Context, g *blueprint.Graph, known plan.Known) error {
	_, err := b.s.door(ctx, &Survey{Inventory: &scaleway.Inventory{}, Graph: g, known: known})
	return err
}

// Objects is object storage.
func (b *Beside) Objects() (*objects.Storage, error) {
	storage, _, err := objects.New(b.s.reach())
	return storage, err
}

// BucketTags reads the tags of the estate's bucket, as KEY=VALUE. A bucket that a killed run left may have none.
func (b *Beside) BucketTags(ctx context.Context) (all []string, exists bool, err error) {
	storage, err := b.Objects()
	if err != nil {
		return nil, false, err
	}
	have, err := storage.Client.GetBucketTagging(ctx, b.s.kept.Name)
	switch {
	case objects.Is(err, "NoSuchBucket"):
		return nil, false, nil
	case objects.Is(err, "NoSuchTagSet"):
		return nil, true, nil
	case err != nil:
		return nil, false, storage.CannotTell("could not read the bucket "+b.s.kept.Name, err)
	}
	for key, value := range have.ToMap() {
		all = append(all, key+"="+value)
	}
	return all, true, nil
}

// TagBucket gives the estate's bucket these tags besides the estate's.
func (b *Beside) TagBucket(ctx context.Context, also []string) error {
	all := map[string]string{}
	for _, tag := range append([]string{blueprint.TagEstate + b.s.Estate.Name}, also...) {
		key, value, _ := strings.Cut(tag, "=")
		all[key] = value
	}
	set, err := tags.NewTags(all, false)
	if err != nil {
		return err
	}
	storage, err := b.Objects()
	if err != nil {
		return err
	}
	if err := storage.Client.SetBucketTagging(ctx, b.s.kept.Name, set); err != nil {
		return storage.Failed("could not tag the bucket "+b.s.kept.Name, err)
	}
	return nil
}

// Teardown plans the deletion of everything but the bucket, with its data.
func (b *Beside) Teardown(ctx context.Context) (Teardown, error) {
	return b.s.Teardown(ctx, blueprint.DataClasses)
}

// Delete carries a teardown out, and reads the project again.
func (b *Beside) Delete(ctx context.Context, d *Teardown, report func(run.Event)) error {
	return b.s.deleteAll(ctx, d, report)
}

// Retire releases the lock, deletes the bucket, and reads that it is gone.
func (b *Beside) Retire(ctx context.Context) error {
	ctx = context.WithoutCancel(ctx) // the lock's context ends with the lock
	taken, err := b.s.lock.Load().retire(ctx, true)
	if err != nil || taken { // by the next run, which deletes it
		return err
	}
	_, exists, err := b.BucketTags(ctx)
	if err != nil || !exists {
		return outcome.Unproven(err)
	}
	if holder, err := b.Busy(ctx); err != nil || holder != "" {
		return outcome.Unproven(err)
	}
	return outcome.Fail("the bucket "+b.s.kept.Name+" is still there", "object storage accepted its deletion and still shows it", "run the command again")
}
