package operation_test

import (
	"strings"
	"testing"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/tags"

	"bastide/internal/command/destroy"
	"bastide/internal/operation"
	"bastide/internal/plan"
	"bastide/internal/session"
	"bastide/internal/sim"
)

const appBucket = "staging-app"

// fullBucket starts a region with a bucket that has the estate's tags, old versions and an unfinished upload.
func fullBucket(t *testing.T, p *place) (there func() bool) {
	t.Helper()
	r, err := sim.Start(sim.Options{Listen: "127.0.0.1:0", Dir: t.TempDir(), Speed: 1000, Access: sim.Access{
		AccessKey: sim.AccessKey, SecretKey: secret, Project: project, Region: "fr-par", Zone: "fr-par-1"}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := r.Close(); err != nil {
			t.Error(err)
		}
	})
	for _, kv := range r.Access.Environ() {
		k, v, _ := strings.Cut(kv, "=")
		p.vars[k] = v
	}
	m, err := minio.NewCore(strings.TrimPrefix(r.Access.S3, "http://"), &minio.Options{Region: "fr-par", BucketLookup: minio.BucketLookupPath,
		Creds: credentials.NewStaticV4(sim.AccessKey+"@"+project, secret, "")})
	if err != nil {
		t.Fatal(err)
	}
	const bucket = appBucket
	marks, err := tags.NewTags(map[string]string{"bastide:estate": "staging", "bastide:step": "bucket/" + bucket}, false)
	if err != nil {
		t.Fatal(err)
	}
	for _, err := range []error{m.MakeBucket(t.Context(), bucket, minio.MakeBucketOptions{}), m.SetBucketTagging(t.Context(), bucket, marks), m.EnableVersioning(t.Context(), bucket)} {
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, text := range []string{"one", "two"} {
		if _, err := m.Client.PutObject(t.Context(), bucket, "x", strings.NewReader(text), int64(len(text)), minio.PutObjectOptions{}); err != nil {
			t.Fatal(err)
		}
	}
	if err := m.RemoveObject(t.Context(), bucket, "x", minio.RemoveObjectOptions{}); err != nil {
		t.Fatal(err)
	}
	if _, err := m.NewMultipartUpload(t.Context(), bucket, "y", minio.PutObjectOptions{}); err != nil {
		t.Fatal(err)
	}

	return func() bool {
		t.Helper()
		exists, err := m.BucketExists(t.Context(), bucket)
		if err != nil {
			t.Fatal(err)
		}
		return exists
	}
}

func TestABucketThatLeftTheFileIsEmptiedAndDeleted(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	there := fullBucket(t, p)
	e := p.env()
	ctx, lock, err := e.Hold(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer lock.Release(ctx, nil)
	v, err := e.SurveyCloud(ctx, session.Request{})
	if err != nil {
		t.Fatal(err)
	}
	deletion := v.Plan().WithDeletions("buckets").Only(func(a plan.Action) bool { return a.Op == plan.Delete })
	if err := e.Walk(ctx, &operation.Survey{Survey: v}, deletion, lock.Note); err != nil || there() {
		t.Errorf("the bucket was not deleted: %v", err)
	}
}

// destroy keeps a versioned bucket and says so. With --delete-data buckets it
// deletes old versions, delete markers and unfinished uploads, then the bucket.
func TestFieldReport47ApplicationBuckets(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	there := fullBucket(t, p)
	mustDestroy(t, p, func(d destroy.Teardown) {
		if len(d.Kept) != 1 || d.Kept[0].Item.Name != appBucket || d.Kept[0].Class != "buckets" {
			t.Errorf("kept %+v", d.Kept)
		}
	})
	if !there() {
		t.Fatal("the bucket was deleted although its class was not named")
	}
	mustDestroy(t, p, func(d destroy.Teardown) {
		if len(d.Kept) != 0 {
			t.Errorf("kept %+v", d.Kept)
		}
	}, "buckets")
	if there() {
		t.Error("the bucket still exists")
	}
}

// mustDestroy deletes the estate, and shows look the plan.
func mustDestroy(t *testing.T, p *place, look func(destroy.Teardown), data ...string) {
	t.Helper()
	if _, err := destroy.Run(t.Context(), p.env(), destroy.Options{Data: data, Show: look}); err != nil {
		t.Fatal(err)
	}
}
