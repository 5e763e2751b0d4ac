package operation_test

import (
	"strings"
	"testing"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/minio/minio-go/v7/pkg/tags"

	"bastide/internal/operation/destroy"
	"bastide/internal/sim"
)

// Field report 47: destroy keeps a versioned bucket and says so. With --delete-data buckets it
// deletes old versions, delete markers and unfinished uploads, then the bucket.
func TestFieldReport47ApplicationBuckets(t *testing.T) {
	t.Parallel()
	p := newPlace(t)
	r, err := sim.Start(sim.Options{Listen: "127.0.0.1:0", Dir: t.TempDir(), Speed: 1000, Access: sim.Access{
		AccessKey: sim.AccessKey, SecretKey: secret, Project: project, Region: "fr-par", Zone: "fr-par-1"}})
	if err != nil {
		t.Fatal(err)
	}
	defer func() {
		if err := r.Close(); err != nil {
			t.Error(err)
		}
	}()
	for _, kv := range r.Access.Environ() {
		k, v, _ := strings.Cut(kv, "=")
		p.vars[k] = v
	}
	m, err := minio.NewCore(strings.TrimPrefix(r.Access.S3, "http://"), &minio.Options{Region: "fr-par", BucketLookup: minio.BucketLookupPath,
		Creds: credentials.NewStaticV4(sim.AccessKey+"@"+project, secret, "")})
	if err != nil {
		t.Fatal(err)
	}
	const bucket = "staging-app"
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

	there := func() bool {
		t.Helper()
		exists, err := m.BucketExists(t.Context(), bucket)
		if err != nil {
			t.Fatal(err)
		}
		return exists
	}
	mustDestroy(t, p, func(d destroy.Teardown) {
		if len(d.Kept) != 1 || d.Kept[0].Item.Name != bucket || d.Kept[0].Class != "buckets" {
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
