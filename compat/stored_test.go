package compat

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"filippo.io/age"
	"filippo.io/age/armor"

	"bastide/internal/estate"
	"bastide/internal/operation/history"
	"bastide/internal/store"
	"bastide/internal/vault"
)

// What the release stored is in testdata/format1. Its README says which test opens which file.
const format1 = "testdata/format1/"

// storedAt is the day on which the files were made. Their certificates are valid then.
var storedAt = time.Date(2026, 12, 25, 21, 0, 0, 0, time.UTC)

func TestStoredFilesKeepTheirMeaning(t *testing.T) {
	for _, file := range []string{"env/estate.yaml", "files/full.yaml", "files/init.yaml", "files/public.yaml"} {
		t.Run(file, func(t *testing.T) {
			e, err := estate.Parse(file, read(t, format1+file))
			check(t, err)
			got := offers{}
			got.leaves("file", reflect.ValueOf(e))
			for _, n := range e.Nodes() {
				got.add("node %s: %s in %s, type %s, disk %s", n.Name, n.Role, n.Zone, n.Type, n.Disk.Size)
			}
			got.add("bucket: %s", e.BucketName())
			got.add("schematic: %s", e.Talos.SchematicID())
			got.includes(t, strings.TrimSuffix(filepath.Base(file), ".yaml"))
		})
	}
}

func TestStoredSecretsOpen(t *testing.T) {
	b, err := vault.File{Path: format1 + "env/secrets.age"}.Load(vault.Keys{IdentityFile: format1 + "throwaway-identity.txt"}, storedAt)
	check(t, err)
	snapshots, err := b.SnapshotKey()
	check(t, err)
	certificate, err := b.Certificate("hubble", "hubble.example.org")
	check(t, err)
	got := offers{}
	got.leaves("bundle", reflect.ValueOf(b.Machine()))
	got.add("fingerprint: %s", b.Fingerprint())
	got.add("stage of a rotation: %q", b.Stage())
	// A running cluster has these, and they follow from the bundle alone.
	got.add("recipient of snapshots: %s", snapshots.Recipient())
	got.add("derived password: %s", b.Derived("example").Reveal())
	got.leaves("derived key", reflect.ValueOf([]byte(certificate.Key.Reveal())))
	got.includes(t, "secrets")
}

// People also read journals with age, so today's entries must have the same form.
func TestStoredJournalOpens(t *testing.T) {
	identities, err := age.ParseIdentities(bytes.NewReader(read(t, format1+"throwaway-identity.txt")))
	check(t, err)
	plain, err := age.Decrypt(armor.NewReader(bytes.NewReader(read(t, format1+"bucket/journal.jsonl.age"))), identities...)
	check(t, err)
	text, err := io.ReadAll(plain)
	check(t, err)
	var entries []store.Entry
	for line := range bytes.Lines(text) {
		var e store.Entry
		check(t, json.Unmarshal(line, &e))
		again, err := json.Marshal(e)
		check(t, err)
		if !bytes.Equal(again, bytes.TrimSpace(line)) {
			t.Errorf("the entry %s is now %s", line, again)
		}
		entries = append(entries, e)
	}
	got := offers{}
	got.leaves("journal", reflect.ValueOf(entries))
	got.includes(t, "journal")
	r, err := history.Parse(text)
	check(t, err)
	if r.Command != entries[0].Text || !r.Began.Equal(entries[0].At) || r.Ended == nil || r.Who() != "" ||
		len(r.Steps) != 1 || r.Steps[0].ID != entries[1].Step || r.Steps[0].Result != entries[2].Phase {
		t.Errorf("history reads %+v", r)
	}
}

// includes fails unless all is there that the release's own code read from the same file.
func (o offers) includes(t *testing.T, name string) {
	t.Helper()
	want := linesOf(t, format1+"opened/"+name+".txt")
	if gone := want.without(o); len(gone) > 0 || len(want) == 0 {
		t.Errorf("%s read this, and today's code does not:\n  %s", first.commit, strings.Join(gone, "\n  "))
	}
}

// leaves adds a line for each value, with its path. Bytes are shown as their digest.
func (o offers) leaves(path string, v reflect.Value) {
	switch {
	case v.Kind() == reflect.Pointer || v.Kind() == reflect.Interface:
		if v.IsNil() {
			o.add("%s: none", path)
		} else {
			o.leaves(path, v.Elem())
		}
	case v.Type() == reflect.TypeFor[[]byte]():
		o.add("%s: sha256 %x", path, sha256.Sum256(v.Bytes()))
	case v.Kind() == reflect.Slice:
		o.add("%s: %d items", path, v.Len())
		for i := range v.Len() {
			o.leaves(fmt.Sprintf("%s[%d]", path, i), v.Index(i))
		}
	case v.Kind() == reflect.Map:
		o.add("%s: %d keys", path, v.Len())
		for key, value := range v.Seq2() {
			o.leaves(fmt.Sprintf("%s.%v", path, key), value)
		}
	case v.Kind() == reflect.Struct && !v.Type().Implements(reflect.TypeFor[fmt.Stringer]()):
		for i := range v.NumField() {
			f := v.Type().Field(i)
			if key, _, _ := strings.Cut(f.Tag.Get("yaml"), ","); key != "-" && f.IsExported() {
				o.leaves(path+"."+cmp.Or(key, f.Name), v.Field(i))
			}
		}
	default:
		o.add("%s: %q", path, fmt.Sprint(v))
	}
}
