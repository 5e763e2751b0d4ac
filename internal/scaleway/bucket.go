package scaleway

import (
	"context"
	"fmt"
	"maps"
	"strings"
	"time"

	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/objects"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/tags"
)

// The marks of a bucket are tags with a key and a value.
var (
	bucketEstate = strings.TrimSuffix(blueprint.TagEstate, "=")
	bucketStep   = strings.TrimSuffix(blueprint.TagStep, "=")
)

// bucket is a bucket of the application's kind: with its tags, and, where it is
// the estate's, with the settings that bastide makes.
type bucket struct {
	name    string
	created time.Time
	listed  bool   // the project's listing of buckets has it
	there   bool   // it answers to its name
	refused error  // why its tags may not be read
	taken   string // why it cannot be read: another account has it
	unread  bool   // the project has it, and whose it is may not be read
	hidden  bool   // it is the estate's, and its policy may not be read
	marks   map[string]string
	empty   bool // nothing is in it; asked only of one without tags
	spec    blueprint.Bucket
}

// usersOf leaves out bastide's own tags.
func usersOf(marks map[string]string) map[string]string {
	out := maps.Clone(marks)
	delete(out, bucketEstate)
	delete(out, bucketStep)
	return out
}

func (b *bucket) ours(name string) bool { return b.marks[bucketEstate] == name }

// unfinished says that a bucket can be one that a run made and was killed before
// it could mark it.
func (b *bucket) unfinished() bool { return b.taken == "" && len(b.marks) == 0 && b.empty }

// strange says why a bucket is not the estate's.
func (c *Cloud) bucketStrange(b *bucket) string {
	switch {
	case b.taken != "":
		return fmt.Sprintf("the name %s is taken: %s; bucket names are unique among all customers, so choose another in services.buckets",
			b.name, b.taken)
	case b.marks[bucketEstate] != "":
		return c.elses("the bucket "+b.name, b.marks[bucketEstate])
	}
	return fmt.Sprintf("the bucket %s exists in this account without the estate's tags; "+
		"to hand it over, give it the tags %s=%s and %s=%s/%s", b.name,
		bucketEstate, c.estate.Name, bucketStep, blueprint.KindBucket, b.name)
}

func (r *reader) buckets() {
	for _, b := range r.f.buckets {
		step := blueprint.ID(blueprint.KindBucket, b.name)
		switch {
		case b.unread:
			what := "the tags of the bucket " + b.name
			r.inv.Unread = append(r.inv.Unread, what)
			r.inv.Warnings = append(r.inv.Warnings,
				fmt.Sprintf("the API key may not read %s, so bastide cannot tell whether it is the estate's", what))
		case b.ours(r.estate.Name):
			if b.hidden {
				r.inv.Warnings = append(r.inv.Warnings, objects.PolicyUnread(b.name))
			}
			r.add(Item{Step: step, Name: b.name, CloudID: b.name, Settled: true, Created: b.created, Spec: b.spec})
		case b.unfinished():
			r.inv.Warnings = append(r.inv.Warnings,
				fmt.Sprintf("the bucket %s is empty and has no tags, probably because a run was killed: `up` adds the tags", b.name))
		default:
			r.inTheWay(step, r.bucketStrange(b))
		}
	}
}

// OtherStores names the buckets that the estate has had as store.bucket, besides that of the file. Unlike those of
// applications, they have no step in their tags.
func (inv *Inventory) OtherStores() (names []string) {
	if inv == nil || inv.listings == nil {
		return nil
	}

	for _, b := range inv.listings.buckets {
		if b.ours(inv.estate) && b.marks[bucketStep] == "" {
			names = append(names, b.name)
		}
	}
	return names
}

// applyBucket makes a bucket, marks it, and sets what differs. The mark comes
// first, so that a bucket with content is never without it.
func (c *Cloud) applyBucket(ctx context.Context, j job, want blueprint.Bucket) (plan.Observed, error) {
	if c.objects == nil {
		return plan.Observed{}, errNoObjects
	}
	b := &bucket{name: j.step.Name}
	exists, err := c.readBucket(ctx, b)
	if err == nil && !exists {
		err = c.makeBucket(ctx, b)
	}
	if err != nil {
		return plan.Observed{}, err
	}
	if !b.ours(c.estate.Name) && !b.unfinished() {
		return plan.Observed{}, outcome.Fail(fmt.Sprintf("could not create the bucket %s", b.name), c.bucketStrange(b),
			"then run the command again")
	}
	if !maps.Equal(usersOf(b.marks), want.Tags) || !b.ours(c.estate.Name) || b.marks[bucketStep] != j.step.ID {
		marks := map[string]string{}
		maps.Copy(marks, want.Tags)
		marks[bucketEstate], marks[bucketStep] = c.estate.Name, j.step.ID
		set, err := tags.NewTags(marks, false)
		if err != nil {
			return plan.Observed{}, outcome.Fail(fmt.Sprintf("cannot set the tags of the bucket %s", b.name), err.Error(),
				"correct services.buckets[].tags")
		}
		if err := c.onBucket(ctx, b.name, "marked", func() error { return c.objects.Client.SetBucketTagging(ctx, b.name, set) }); err != nil {
			return plan.Observed{}, err
		}
	}
	if err := c.correctBucket(ctx, b.name, b.spec, want); err != nil {
		return plan.Observed{}, err
	}
	return j.done(b.name, "", present, want), nil
}

// makeBucket makes a bucket. That the name is taken may be found out only now,
// where the bucket is in another region.
func (c *Cloud) makeBucket(ctx context.Context, b *bucket) error {
	err := c.objects.Client.MakeBucket(ctx, b.name, minio.MakeBucketOptions{Region: c.objects.Region})
	switch {
	case err == nil:
		b.empty, b.spec.Versioning, b.spec.Access = true, versioningOff, blueprint.AccessPrivate
		return nil
	case !objects.Is(err, "BucketAlreadyOwnedByYou", "BucketAlreadyExists"):
		return c.objects.Failed(fmt.Sprintf("could not create the bucket %s", b.name), err)
	}
	// Made by a call whose answer was lost, perhaps.
	exists, looked := c.readBucket(ctx, b)
	if looked == nil && !exists {
		b.taken = "it is not in " + c.objects.Region + ", so it may belong to another customer"
		return nil
	}
	return looked
}

// onBucket makes a change in a bucket, which right after its creation may not be
// known everywhere.
func (c *Cloud) onBucket(ctx context.Context, name, what string, change func() error) error {
	begun := time.Now()
	for {
		err := change()
		waited := time.Since(begun)
		if err == nil {
			return nil
		}
		if !objects.Is(err, "NoSuchBucket") || waited > api.ForVisible || api.Sleep(ctx, c.Pace.Next(waited)) != nil {
			return c.objects.Failed(fmt.Sprintf("the bucket %s could not be %s", name, what), err)
		}
	}
}

// removeBucket removes a bucket that was emptied before.
func (c *Cloud) removeBucket(ctx context.Context, it Item) error {
	err := c.objects.Client.RemoveBucket(ctx, it.Name)
	switch {
	case err == nil, objects.Is(err, "NoSuchBucket"):
		return nil
	case objects.Is(err, "BucketNotEmpty"):
		return outcome.Fail(fmt.Sprintf("could not delete the bucket %s", it.Name), "it holds objects, old versions, or unfinished uploads",
			"run the command again").Because(err)
	}
	return c.objects.Failed(fmt.Sprintf("could not delete the bucket %s", it.Name), err)
}

// errNoObjects is what there is to say when nothing says where object storage is.
var errNoObjects = outcome.CannotTell("object storage cannot be reached",
	"SCW_API_URL names another API, and bastide does not know its object storage", "set SCW_S3_ENDPOINT as well")

var bucketHandler = handler{
	list: func(c *Cloud, ctx context.Context, f *found) (err error) {
		used := len(c.estate.Services.Buckets) > 0
		c.metBuckets.Range(func(any, any) bool { used = true; return false })
		f.buckets, err = c.findBuckets(ctx)
		return f.optional("the project's buckets", used, err)
	},
	claim:  (*reader).buckets,
	apply:  applying((*Cloud).applyBucket),
	remove: (*Cloud).removeBucket,
}
