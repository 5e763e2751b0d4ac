package cli_test

import (
	"bytes"
	"encoding/json"
	"slices"
	"testing"

	"github.com/minio/minio-go/v7"

	"bastide/internal/outcome"
	"bastide/internal/scaleway/objects"
)

// writesOf says what a new key of a bearer can change in the estate's bucket.
func (s *stage) writesOf(who bearer) []string {
	s.Helper()
	s.as(who)
	storage := s.storage()
	bucket := s.estate.BucketName()
	var can []string
	note := func(what string, err error) {
		if err == nil {
			can = append(can, what)
		} else if !objects.Is(err, "AccessDenied") {
			s.Fatal(err)
		}
	}
	const part = 5 << 20
	put := func(key string, size int) error {
		_, err := storage.Client.Client.PutObject(s.Context(), bucket, key, bytes.NewReader(make([]byte, size)), int64(size),
			minio.PutObjectOptions{PartSize: part, DisableContentSha256: true, SendContentMd5: true})
		return err
	}
	note("snapshot", put("etcd/small", 1))
	note("snapshot in parts", put("etcd/large", part+1))
	note("ACL", storage.MakePrivate(s.Context(), bucket, "etcd/small"))
	note("elsewhere", put("elsewhere", 1))
	return can
}

// With the whole bucket, the key in the cluster could replace the lock, a journal or the image, and publish any object.
func TestBucketPolicyLimitsTheBackupKeyToSnapshots(t *testing.T) {
	s := newStage(t)
	s.failAfterBucket()
	backup := s.application("backup", "ObjectStorageObjectsWrite")
	s.application("storage", "BlockStorageFullAccess")
	s.edit("policy: false", "exclude: [storage]")
	limited, everything := []string{"snapshot", "snapshot in parts"}, []string{"snapshot", "snapshot in parts", "ACL", "elsewhere"}

	s.want(outcome.Failed, "backup (only to write snapshots)", "up", s.Env, "--yes")
	if have := s.writesOf(backup); !slices.Equal(have, limited) {
		t.Errorf("the key can write %q, want %q", have, limited)
	}

	// Earlier versions of bastide wrote one statement for everybody. up takes that for its own, and narrows it.
	var policy struct {
		Version   string
		ID        string `json:"Id"`
		Statement []map[string]json.RawMessage
	}
	if err := json.Unmarshal([]byte(s.policy()), &policy); err != nil {
		t.Fatal(err)
	}
	policy.Statement[0]["Principal"] = policy.Statement[1]["Principal"]
	policy.Statement = policy.Statement[:1]
	earlier, err := json.Marshal(policy)
	if err != nil {
		t.Fatal(err)
	}
	s.setPolicy(string(earlier))
	if have := s.writesOf(backup); !slices.Equal(have, everything) {
		t.Fatalf("under the earlier policy, the key can write %q, want %q", have, everything)
	}
	s.as("")
	s.want(outcome.Failed, "backup (only to write snapshots)", "up", s.Env, "--yes")
	if have := s.writesOf(backup); !slices.Equal(have, limited) {
		t.Errorf("after up, the key can write %q, want %q", have, limited)
	}
}
