package cli_test

import (
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/minio/minio-go/v7"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/objects"
	"bastide/internal/vault"
)

// Field report 10: if something is wrong with the replica, or unknown, up stops before its first
// write, with exit code 3 or 4.
func TestFieldReport10UpAsksTheReplicaFirst(t *testing.T) {
	s := newStage(t)
	const unused = "http://127.0.0.1:1" // a port that no test uses
	const at = `path: "~^/small-copies"`
	for name, c := range map[string]struct {
		fault, variable, value string
		code                   outcome.Code
		says                   string
	}{
		"it cannot be read":            {fault: `  - {method: GET, ` + at + `, status: 403}`, code: outcome.Unknown, says: "the API key SCWBASTIDEELSEWHERE0 of BASTIDE_REPLICA_ACCESS_KEY may not do this"},
		"it has no bucket":             {fault: `  - {method: GET, ` + at + `, status: 404, headers: {Content-Type: application/xml}, body: "<Error><Code>NoSuchBucket</Code><Message>none</Message></Error>"}`, code: outcome.Refused, says: "there is no bucket for the replica small-copies"},
		"it does not answer":           {variable: objects.ReplicaEndpointVariable, value: unused, code: outcome.Unknown, says: "cannot be reached"},
		"it is the estate's own store": {variable: objects.ReplicaEndpointVariable, value: s.region.Access.S3, code: outcome.Refused, says: "is the estate's own store"},
		"own store, other spelling":    {variable: objects.ReplicaEndpointVariable, value: strings.Replace(s.region.Access.S3, "127.0.0.1", "LOCALHOST", 1) + "/", code: outcome.Refused, says: "is the estate's own store"},
		"own store is the replica":     {variable: "SCW_S3_ENDPOINT", value: s.region.Access.Elsewhere, code: outcome.Refused, says: "is the estate's own store"},
		"it is in the same region":     {variable: objects.ReplicaEndpointVariable, value: "https://copies.S3.fr-par.scw.cloud", code: outcome.Refused, says: "is Scaleway's object storage in fr-par"},
		"it is not encrypted":          {variable: objects.ReplicaEndpointVariable, value: "http://s3.example.net", code: outcome.Refused, says: "is not encrypted"},
		"its address has a key":        {variable: objects.ReplicaEndpointVariable, value: "https://a:" + s.region.Access.ElsewhereSecret + "@s3.example.net", code: outcome.Refused, says: "holds a user name or a key"},
		"no access key":                {variable: objects.ReplicaAccessKeyVariable, code: outcome.Refused, says: "BASTIDE_REPLICA_ACCESS_KEY and BASTIDE_REPLICA_SECRET_KEY are not both set"},
		"no secret key":                {variable: objects.ReplicaSecretKeyVariable, code: outcome.Refused, says: "are not both set"},
		"Scaleway's access key":        {variable: objects.ReplicaAccessKeyVariable, value: s.region.Access.AccessKey, code: outcome.Refused, says: "its key is the one of the estate's own store"},
		"Scaleway's secret key":        {variable: objects.ReplicaSecretKeyVariable, value: s.region.Access.SecretKey, code: outcome.Refused, says: "its key is the one of the estate's own store"},
		"another secret key":           {variable: objects.ReplicaSecretKeyVariable, value: "sesame", code: outcome.Unknown, says: "SignatureDoesNotMatch"},
		"an unknown access key":        {variable: objects.ReplicaAccessKeyVariable, value: "SCWXXXXXXXXXXXXXXXXX", code: outcome.Unknown, says: "InvalidAccessKeyId"},
	} {
		t.Run(name, func(t *testing.T) {
			s := &stage{t, s.Stage, s.region, s.estate}
			s.faults(c.fault + "\n" + stop)
			if c.variable != "" {
				t.Setenv(c.variable, c.value)
			}
			text := s.want(c.code, c.says, "up", s.Env, "--yes")
			if c.value == "sesame" && strings.Contains(text, c.value) {
				t.Error("the secret key is in the output")
			}
			if writes := s.writes(); len(writes) > 0 {
				t.Fatalf("%d calls that change something, the first is %s", len(writes), writes[0])
			}
		})
	}
}

// If a copy cannot be written under the lock, up fails and creates nothing at Scaleway. The next
// run continues.
func TestNothingIsCreatedWithoutCopies(t *testing.T) {
	s := newStage(t)
	for _, c := range []struct{ fault, says string }{
		{`  - {method: PUT, path: "~^/small-copies", status: 403}`, "could not copy the secrets bundle to the replica small-copies"},
		{`  - {method: PUT, path: "/*/secrets/**", status: 403}`, "could not copy the secrets bundle to the estate's bucket"},
	} {
		s.faults(c.fault + "\n" + stop)
		s.want(outcome.Failed, c.says, "up", s.Env, "--yes")
		if slices.ContainsFunc(s.writes(), func(w string) bool { return strings.Contains(w, " /") }) {
			t.Errorf("the API was written to: %v", s.writes())
		}
		s.faults("  []")
		s.want(outcome.Done, "", "destroy", s.Env, "--delete-data", "buckets,store", "--confirm", "small")
	}
	// bastide repeats calls whose answer was lost or cut short.
	s.faults(`  - {method: PUT, path: "~^/small-copies", nth: 1, applyThenDrop: true}
  - {method: PUT, path: "/*/secrets/**", nth: 1, status: 503}
  - {method: GET, path: "~^/small-copies", nth: 1, drop: true}
` + stop)
	s.want(outcome.Failed, "", "up", s.Env, "--yes")
	s.holds(s.bundle())
}

func TestDoctorComparesCopies(t *testing.T) {
	t.Setenv("LC_ALL", "C.UTF-8") // another locale gets no check marks
	s := newStage(t)
	s.hold().Release(t.Context()) // creates the bucket
	s.want(outcome.Failed, "has no current copy of", "doctor", s.Env)
	s.faults(stop)
	s.want(outcome.Failed, "", "up", s.Env, "--yes")
	s.faults("  []")
	s.want(outcome.Done, "✓ bundle-copies", "doctor", s.Env, "--verbose")
	if err := os.Rename(filepath.Join(s.Env, vault.FileName), filepath.Join(s.Env, "away")); err != nil {
		t.Fatal(err)
	}
	s.want(outcome.Failed, "bastide secrets restore "+s.Env, "doctor", s.Env)
	s.want(outcome.Done, "", "secrets", "restore", s.Env)
	s.want(outcome.Done, "✓ bundle-copies", "doctor", s.Env, "--verbose")
	// Another object of the same name and length.
	replica, err := objects.NewReplica(api.Options{Estate: s.estate})
	if err != nil {
		t.Fatal(err)
	}
	wrong := bytes.Repeat([]byte("x"), len(s.bundle()))
	key := fmt.Sprintf("%s/secrets/000001-%s.age", s.estate.BucketName(), vault.Digest(s.bundle()))
	if _, err := replica.Client.Client.PutObject(t.Context(), "small-copies", key, bytes.NewReader(wrong), int64(len(wrong)), minio.PutObjectOptions{}); err != nil {
		t.Fatal(err)
	}
	s.want(outcome.Failed, "is damaged", "doctor", s.Env)
	s.want(outcome.Refused, "is damaged", "secrets", "restore", s.Env, "--from", "replica", "--replace")
	// up repairs a copy that was cut short.
	if _, err := replica.Client.Client.PutObject(t.Context(), "small-copies", key, bytes.NewReader(wrong[:9]), 9, minio.PutObjectOptions{}); err != nil {
		t.Fatal(err)
	}
	s.want(outcome.Failed, "has no current copy of", "doctor", s.Env)
	s.faults(stop)
	s.want(outcome.Failed, "copied secrets.age to the replica", "up", s.Env, "--yes")
	s.holds(s.bundle())
	s.faults(`  - {method: GET, path: "~^/small-copies", status: 403}`)
	s.want(outcome.Unknown, "? bundle-copies", "doctor", s.Env)
}

// The copy in the replica is enough if the account at Scaleway is lost, together with its API key.
func TestRestoreNeedsOnlyOneStore(t *testing.T) {
	s := newStage(t)
	s.want(outcome.Refused, "there is no copy in", "secrets", "restore", s.Env)
	s.faults(stop)
	s.want(outcome.Failed, "", "up", s.Env, "--yes")
	bundle := s.bundle()
	lose := func() {
		if err := os.Remove(filepath.Join(s.Env, vault.FileName)); err != nil {
			t.Fatal(err)
		}
	}
	lose()
	s.faults(`  - {method: GET, path: "~^/small-copies", status: 403}`)
	s.want(outcome.Unknown, "or take the other copy with --from store", "secrets", "restore", s.Env)
	s.want(outcome.Done, "is the newest copy in the estate's bucket", "secrets", "restore", s.Env, "--from", "store")
	// The copy in the estate's bucket is enough if the file no longer names the replica.
	lose()
	file := filepath.Join(s.Env, estate.FileName)
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, bytes.Replace(text, []byte("\nstore:"), []byte("\n#store:"), 1), 0o600); err != nil {
		t.Fatal(err)
	}
	s.want(outcome.Refused, "the file names no store.replica", "secrets", "restore", s.Env, "--from", "replica")
	s.want(outcome.Done, "is the newest copy in the estate's bucket", "secrets", "restore", s.Env)
	if err := os.WriteFile(file, text, 0o600); err != nil {
		t.Fatal(err)
	}
	lose()
	t.Setenv("SCW_ACCESS_KEY", "")
	t.Setenv("SCW_SECRET_KEY", "")
	s.faults("  []")
	s.want(outcome.Refused, "there is no API key", "secrets", "restore", s.Env)
	s.want(outcome.Done, "is the newest copy in the replica small-copies", "secrets", "restore", s.Env, "--from", "replica")
	if !bytes.Equal(s.bundle(), bundle) {
		t.Error("the restored bundle differs from the copy")
	}
	s.want(outcome.Refused, "--from does not know elsewhere", "secrets", "restore", s.Env, "--from", "elsewhere")
	if len(s.writes()) == 0 {
		t.Fatal("the log is empty")
	}
}

// destroy keeps the copies, names the replica and does not call it. With --delete-data store it
// deletes both copies, but nothing at all if the replica does not answer.
func TestDestroyKeepsCopiesUnlessNamed(t *testing.T) {
	s := newStage(t)
	s.faults(stop)
	s.want(outcome.Failed, "", "up", s.Env, "--yes")
	asked := len(s.asked())
	s.faults(`  - {path: "~^/small-copies", status: 403}`)
	text := s.want(outcome.Done, "small is deleted, except what was kept", "destroy", s.Env, "--yes")
	for _, part := range []string{"store " + s.estate.BucketName(), "--delete-data buckets,store`",
		"the replica small-copies at 127.0.0.1:", "--delete-data store`"} {
		if !strings.Contains(text, part) {
			t.Errorf("%q is not in:\n%s", part, text)
		}
	}
	if now := s.asked(); len(now) > asked {
		t.Errorf("the replica was asked: %v", now[asked:])
	}
	before := len(s.writes())
	s.want(outcome.Unknown, "could not list the copies", "destroy", s.Env, "--delete-data", "store", "--confirm", "small")
	if wrote := s.writes()[before:]; len(wrote) > 0 {
		t.Errorf("wrote %v", wrote)
	}
	s.faults("  []")
	s.holds(s.bundle())
	s.want(outcome.Done, "small has no resources at Scaleway", "destroy", s.Env, "--delete-data", "buckets,store", "--confirm", "small")
	s.holds()
	s.want(outcome.Done, "small has no resources at Scaleway", "destroy", s.Env, "--delete-data", "buckets,store", "--confirm", "small")
}
