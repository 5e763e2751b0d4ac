package probe

import (
	"context"
	"net/http"
	"strings"
	"time"

	"github.com/minio/minio-go/v7/pkg/tags"

	"bastide/internal/command/destroy"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/run"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/objects"
	"bastide/internal/session"
	"bastide/internal/store"
)

// probeSession is a session for an estate without a file and without a cluster. Its caller applies single steps.
// Sessions of one such estate share its lock.
type probeSession struct {
	*destroy.Destroyer
	Cloud  *scaleway.Cloud // it refuses changes unless the session holds the lock
	bucket *store.Store
}

// openProbeSession opens another estate with a session's credentials. It makes no call. Each resource that the new
// session creates gets extraTags, and variables overrides the environment variables.
func openProbeSession(
	ctx context.Context, s *session.Session, e *estate.Estate, extraTags []string, variables map[string]string,
) (b *probeSession, err error) {
	c := s.Config()
	c.Writes = true
	c.Ask = nil
	c.Reading = nil
	c.Notice = func(text string) { s.Warn([]string{text}) } // each session would repeat those on the settings
	c.LookupEnv = func(name string) (string, bool) {
		if value, ok := variables[name]; ok {
			return value, true
		}
		return s.Config().LookupEnv(name)
	}
	// the only cluster is that of the file
	b = &probeSession{Destroyer: &destroy.Destroyer{Session: session.New(e, c), NoCluster: true}}
	b.Cloud, err = b.Session.Cloud(ctx, func(next http.RoundTripper) http.RoundTripper { return finishingTransport{next} })
	if err != nil {
		return nil, err
	}
	b.Cloud.AddTags(extraTags)
	b.bucket, err = b.Store()
	return b, err
}

// finishingTransport is a transport that still waits for the answer to a change after an interruption. Otherwise a
// resource could appear after the teardown has looked for it.
type finishingTransport struct{ next http.RoundTripper }

func (a finishingTransport) RoundTrip(req *http.Request) (*http.Response, error) {
	if err := req.Context().Err(); err != nil {
		return nil, err
	}
	if req.Method == http.MethodGet {
		return a.next.RoundTrip(req)
	}
	ctx, cancel := context.WithCancelCause(context.WithoutCancel(req.Context()))
	context.AfterFunc(req.Context(), func() {
		time.AfterFunc(answerTimeout, func() { cancel(context.DeadlineExceeded) })
	})
	return a.next.RoundTrip(req.WithContext(ctx))
}

// answerTimeout is how long such a change is waited for.
const answerTimeout = 30 * time.Second

// Busy returns who holds the lock; empty if no living run does.
func (b *probeSession) Busy(ctx context.Context) (string, error) {
	lock, err := b.bucket.Current(ctx)
	if err != nil || lock == nil || lock.Expired || lock.Ended {
		return "", err
	}
	return lock.String(), nil
}

// survey wraps what the steps so far have created in a Survey, which the layers and the door need.
func (b *probeSession) survey(g *blueprint.Graph, known plan.Known) *session.Survey {
	images := b.ImageLayer(b.Estate)
	return &session.Survey{Estate: b.Estate, Inventory: &scaleway.Inventory{}, Graph: g, Known: known, Cloud: b.Cloud,
		Images: images,
		Layers: map[blueprint.Layer]run.Executor{blueprint.LayerCloud: b.Cloud, blueprint.LayerImages: images}}
}

// Apply creates the resource of a step.
func (b *probeSession) Apply(ctx context.Context, step blueprint.Step, known plan.Known) (plan.Observed, error) {
	layer := operation.Env{Session: b.Session}.Executor(&operation.Survey{Survey: b.survey(nil, known)}, step.Kind)
	return layer.Apply(ctx, plan.Action{Step: step, Op: plan.Create}, known)
}

// Objects is object storage.
func (b *probeSession) Objects() (*objects.Storage, error) {
	storage, _, err := objects.New(b.API())
	return storage, err
}

// BucketTags reads the tags of the estate's bucket, as KEY=VALUE. A bucket that a killed run left may have none.
func (b *probeSession) BucketTags(ctx context.Context) (all []string, exists bool, err error) {
	storage, err := b.Objects()
	if err != nil {
		return nil, false, err
	}
	have, err := storage.Client.GetBucketTagging(ctx, b.bucket.Name)
	switch {
	case objects.Is(err, "NoSuchBucket"):
		return nil, false, nil
	case objects.Is(err, "NoSuchTagSet"):
		return nil, true, nil
	case err != nil:
		return nil, false, storage.CannotTell("could not read the bucket "+b.bucket.Name, err)
	}
	for key, value := range have.ToMap() {
		all = append(all, key+"="+value)
	}
	return all, true, nil
}

// TagBucket gives the estate's bucket these tags besides the estate's.
func (b *probeSession) TagBucket(ctx context.Context, extraTags []string) error {
	all := map[string]string{}
	for _, tag := range append([]string{blueprint.TagEstate + b.Estate.Name}, extraTags...) {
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
	if err := storage.Client.SetBucketTagging(ctx, b.bucket.Name, set); err != nil {
		return storage.Failed("could not tag the bucket "+b.bucket.Name, err)
	}
	return nil
}

// Retire releases the lock, deletes the bucket, and reads that it is gone.
func (b *probeSession) Retire(ctx context.Context) error {
	ctx = context.WithoutCancel(ctx) // the lock's context ends with the lock
	taken, err := b.Held().Retire(ctx, true)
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
	return outcome.Fail("the bucket "+b.bucket.Name+" is still there",
		"object storage accepted its deletion and still shows it", "run the command again")
}
