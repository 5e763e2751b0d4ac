package cli_test

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"

	"bastide/internal/command/history"
	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/objects"
	"bastide/internal/store"
	"bastide/internal/vault"
)

// storage is object storage with the key that the environment has now.
func (s *stage) storage() *objects.Storage {
	s.Helper()
	o, _, err := objects.New(api.Options{Estate: s.estate})
	if err != nil {
		s.Fatal(err)
	}
	return o
}

// putJournal stores a journal as a run does.
func (s *stage) putJournal(name string, sealed []byte) {
	s.Helper()
	o := minio.PutObjectOptions{UserMetadata: map[string]string{"Bastide-Sha256": fmt.Sprintf("%x", sha256.Sum256(sealed))}}
	_, err := s.storage().Client.Client.PutObject(s.Context(), s.estate.BucketName(), "journal/"+name+".jsonl.age", bytes.NewReader(sealed),
		int64(len(sealed)), o)
	if err != nil {
		s.Fatal(err)
	}
}

func (s *stage) file(path string) []byte {
	s.Helper()
	text, err := os.ReadFile(path)
	if err != nil {
		s.Fatal(err)
	}
	return text
}

func (s *stage) matches(text string, patterns ...string) {
	s.Helper()
	for _, p := range patterns {
		if !regexp.MustCompile("(?m)" + p).MatchString(text) {
			s.Errorf("no %s in:\n%s", p, text)
		}
	}
}

func (s *stage) runs(flags ...string) []history.Run {
	s.Helper()
	var list struct{ Runs []history.Run }
	text := s.want(outcome.Done, `"type":"history"`, append([]string{"history", s.Env, "-o", "json"}, flags...)...)
	if err := json.NewDecoder(strings.NewReader(text)).Decode(&list); err != nil {
		s.Fatal(err)
	}
	return list.Runs
}

func TestHistorySaysWhoRanWhat(t *testing.T) {
	s := newStage(t)
	s.want(outcome.Done, "has no such run", "history", s.Env)
	e, err := estate.Load(s.Env)
	if err != nil {
		t.Fatal(err)
	}
	s.edit("kind: Estate\n", "kind: Estate\npeople: [{name: ada, role: admin, ageKey: "+e.Secrets.Recipients[0]+"}]\n")
	s.faults(stop)
	secret := s.region.Access.SecretKey
	s.want(outcome.Failed, "", "up", s.Env, "--yes", "--drain-timeout", "3m", "--report", filepath.Join(s.Dir, secret+".html"))
	s.matches(s.want(outcome.Done, "", "history", s.Env), `^[0-9a-f]{16} +\S+ \S+ +ada +\d+s +failed +bastide up \S+ --yes --drain-timeout 3m --report `)

	id := s.runs()[0].ID
	s.matches(s.want(outcome.Done, "", "history", s.Env, id[:6]), `^who: +ada \(.+@.+\)$`, `^bastide: +0\.\d+\.\d+\S*$`, `^error: +\S`,
		`^  failed +create +vpc/small  it does not exist.*\n +name: small\n +error: `, `^  skipped +create +server/\S+-cp-1 `)
	s.want(outcome.Done, `"node":"`+e.Name+`-cp-1"`, "history", s.Env, id, "-o", "json")
	s.want(outcome.Refused, "0 IDs begin with it", "history", s.Env, "nothing")
	s.want(outcome.Refused, "such as 36h", "history", s.Env, "--since", "yesterday")

	// The printer masks the key too, so look at what is stored.
	journals, err := store.New(store.Options{Objects: s.storage(), Bucket: e.BucketName(), Estate: e.Name}).Journals(t.Context(), 1)
	if err != nil {
		t.Fatal(err)
	}
	bundle, err := vault.File{Path: filepath.Join(s.Env, vault.FileName)}.Load(vault.Keys{IdentityFile: os.Getenv(vault.IdentityVariable)}, time.Now())
	if err != nil {
		t.Fatal(err)
	}
	lines, err := bundle.Decrypt(journals[0].Encrypted)
	if err != nil || bytes.Contains(lines, []byte(secret)) || !bytes.Contains(lines, []byte(".html")) {
		t.Errorf("the journal has the secret key, or lacks the flag: %v\n%s", err, lines)
	}
}

func TestHistoryOfOldKilledAndForeignJournals(t *testing.T) {
	s := newStage(t)
	e, err := estate.Load(s.Env)
	if err != nil {
		t.Fatal(err)
	}
	seal := vault.File{Recipients: e.Recipients()}.EncryptJournal
	bucket := store.New(store.Options{Objects: s.storage(), Bucket: e.BucketName(), Estate: e.Name, Seal: seal})
	held, err := bucket.Acquire(t.Context(), store.Request{Command: "bastide node reboot"})
	if err != nil {
		t.Fatal(err)
	}
	const release = "../../test/compat/testdata/format1/" // it was written for another key
	s.putJournal("20261225T203312Z-0000000000000001", s.file(release+"bucket/journal.jsonl.age"))
	s.putJournal("20261225T203313Z-0000000000000002", []byte("not age"))
	j := bucket.Journal(t.Context(), held, store.Entry{Person: "eve\x1b[31m\x1b]0;title\a\nffff  done"})
	j.Plan(t.Context(), "reboot", []store.PlannedStep{{Step: "machine/w-1", Op: "update", Node: "w-1", Changes: []string{"a\nresult: done"}}})
	defer j.Close(t.Context(), nil, false)

	text := s.want(outcome.Done, "add your former key to the file in "+vault.IdentityVariable, "history", s.Env)
	s.matches(text,
		`eve\\u001b\[31m\\u001b\]0;title\\u0007 ffff  done +- +running +bastide node reboot\n0+2 .* unknown .*\n0+1 +2026-12-25 20:33:12 +- +- +unknown`,
		`journal of 0+2: it is not a file that age has encrypted`)
	s.want(outcome.Unknown, "your age key does not open it", "history", s.Env, "0000000000000001")
	s.want(outcome.Refused, "2 IDs begin with it", "history", s.Env, "000000000000000")
	s.want(outcome.Done, "older runs that are not listed: 2", "history", s.Env, "--max", "1")
	soon := time.Now().Add(time.Hour).UTC().Format(time.RFC3339)
	if len(s.runs("--since", soon)) != 0 || len(s.runs("--since", "7d", "--max", "0")) != 3 {
		t.Error("--since does not choose by the time")
	}

	held.Release(t.Context()) // as the next run does after a kill
	s.matches(s.want(outcome.Done, "", "history", s.Env, held.ID), `^result: +killed`, `^  planned +update +machine/w-1\n      a result: done$`)

	keys := filepath.Join(s.Dir, "both.key")
	if err := os.WriteFile(keys, append(s.file(os.Getenv(vault.IdentityVariable)), s.file(release+"throwaway-identity.txt")...), 0o600); err != nil {
		t.Fatal(err)
	}
	t.Setenv(vault.IdentityVariable, keys)
	s.matches(s.want(outcome.Done, "", "history", s.Env, "0000000000000001"), `^command: +bastide up env$`, `^who: +not in this journal$`,
		`^steps:\n  finished +\w+ +\S+`)
}
