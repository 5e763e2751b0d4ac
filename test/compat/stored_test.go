package compat

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"path/filepath"
	"reflect"
	"strings"
	"testing"

	"filippo.io/age"
	"filippo.io/age/armor"
	"go.yaml.in/yaml/v4"

	"bastide/internal/command/history"
	"bastide/internal/estate"
	"bastide/internal/store"
	"bastide/internal/vault"
)

// identity opens what a release encrypted for its admin.
const identity = "throwaway-identity.txt"

func TestStoredFilesKeepTheirMeaning(t *testing.T) {
	for _, r := range releases {
		for _, file := range append(r.glob(t, "files/*.yaml"), r.stored+"env/estate.yaml") {
			if filepath.Base(file) == "site.yaml" { // a manifest that an estate file names
				continue
			}

			t.Run(r.commit+"/"+filepath.Base(file), func(t *testing.T) {
				e, err := estate.Parse(file, read(t, file))
				check(t, err)
				got := offers{}
				got.leaves("file", reflect.ValueOf(e))
				for _, n := range e.Nodes() {
					got.add("node %s: %s in %s, type %s, disk %s", n.Name, n.Role, n.Zone, n.Type, n.Disk.Size)
				}
				got.add("bucket: %s", e.BucketName())
				got.add("schematic: %s", e.Talos.SchematicID())
				want := r.opened(t, strings.TrimSuffix(filepath.Base(file), ".yaml"))
				got.includesAll(t, r, want.writtenIn(t, read(t, file)))
			})
		}
	}
}

func TestStoredSecretsOpen(t *testing.T) {
	for _, r := range releases {
		for _, file := range r.glob(t, "*/secrets*.age") {
			t.Run(r.commit+"/"+filepath.Base(file), func(t *testing.T) {
				b, err := vault.File{Path: file}.Load(vault.Keys{IdentityFile: r.stored + identity}, r.at)
				check(t, err)
				got := offers{}
				got.bundle(t, b)
				got.rotation(t, b)
				got.includes(t, r, strings.TrimSuffix(filepath.Base(file), ".age"))
			})
		}
	}
}

func (o offers) bundle(t *testing.T, b *vault.Bundle) {
	snapshots, err := b.SnapshotKey()
	check(t, err)
	certificate, err := b.Certificate("hubble", "hubble.example.org")
	check(t, err)
	o.leaves("bundle", reflect.ValueOf(b.Machine()))
	o.add("fingerprint: %s", b.Fingerprint())
	// A running cluster has these, and they follow from the bundle alone.
	o.add("recipient of snapshots: %s", snapshots.Recipient())
	o.add("derived password: %s", b.Derived("example").Reveal())
	o.leaves("derived key", reflect.ValueOf([]byte(certificate.Key.Reveal())))
}

// rotation adds what a bundle has beside the secrets in use: the next or the previous ones, and those of old snapshots.
func (o offers) rotation(t *testing.T, b *vault.Bundle) {
	o.add("stage of a rotation: %q", b.Stage())
	o.add("the rotation replaces everything: %t", b.Whole())
	talos, kubernetes := b.Accepted(true)
	o.leaves("other authority of Talos", reflect.ValueOf(talos))
	o.leaves("other authority of Kubernetes", reflect.ValueOf(kubernetes))
	overlap, err := b.Overlap()
	check(t, err)
	o.leaves("overlap", reflect.ValueOf(overlap))
	o.leaves("other keys", reflect.ValueOf(b.OtherKeys()))
	o.leaves("retired keys", reflect.ValueOf(b.RetiredKeys()))
	o.leaves("retired tokens", reflect.ValueOf(b.RetiredTokens()))
	for _, secret := range b.Secrets() { // among them the private keys that no method above gives out
		o.add("masked secret: sha256 %x", sha256.Sum256([]byte(secret.Reveal())))
	}
}

// People also read journals with age, so today's entries must have the same form.
func TestStoredJournalOpens(t *testing.T) {
	for _, r := range releases {
		for _, file := range r.glob(t, "bucket/journal*.jsonl.age") {
			t.Run(r.commit+"/"+filepath.Base(file), func(t *testing.T) {
				text := r.decrypt(t, file)
				entries := entriesOf(t, text)
				run, err := history.Parse(text)
				check(t, err)
				got := offers{}
				got.leaves("journal", reflect.ValueOf(entries))
				got.leaves("history", reflect.ValueOf(run))
				got.includes(t, r, strings.TrimSuffix(filepath.Base(file), ".jsonl.age"))
			})
		}
	}
}

// The first release had no history, and its journals name neither a person nor a plan.
func TestHistoryReadsAJournalOfTheFirstRelease(t *testing.T) {
	text := first.decrypt(t, first.stored+"bucket/journal.jsonl.age")
	entries := entriesOf(t, text)
	r, err := history.Parse(text)
	check(t, err)
	if r.Command != entries[0].Text || !r.Began.Equal(entries[0].At) || r.Ended == nil || r.Who() != "" ||
		len(r.Steps) != 1 || r.Steps[0].ID != entries[1].Step || r.Steps[0].Result != entries[2].Phase {
		t.Errorf("history reads %+v", r)
	}
}

// entriesOf reads a journal, and fails unless today's code writes each entry as it was.
func entriesOf(t *testing.T, journal []byte) []store.Entry {
	var entries []store.Entry
	for line := range bytes.Lines(journal) {
		var e store.Entry
		check(t, json.Unmarshal(line, &e))
		again, err := json.Marshal(e)
		check(t, err)
		if !bytes.Equal(again, bytes.TrimSpace(line)) {
			t.Errorf("the entry %s is now %s", line, again)
		}
		entries = append(entries, e)
	}
	return entries
}

// forEach runs a test for each of these releases.
func forEach(t *testing.T, all []release, test func(*testing.T, release)) {
	for _, r := range all {
		t.Run(r.commit, func(t *testing.T) { test(t, r) })
	}
}

// glob lists stored files of a release, and fails if there are none.
func (r release) glob(t *testing.T, pattern string) []string {
	t.Helper()
	files, err := filepath.Glob(r.stored + pattern)
	check(t, err)
	if len(files) == 0 {
		t.Fatalf("%s has no %s", r.stored, pattern)
	}
	return files
}

// decrypt opens a stored file with age alone.
func (r release) decrypt(t *testing.T, file string) []byte {
	identities, err := age.ParseIdentities(bytes.NewReader(read(t, r.stored+identity)))
	check(t, err)
	plain, err := age.Decrypt(armor.NewReader(bytes.NewReader(read(t, file))), identities...)
	check(t, err)
	text, err := io.ReadAll(plain)
	check(t, err)
	return text
}

// opened returns what a release's own code read from a stored file.
func (r release) opened(t *testing.T, name string) offers {
	t.Helper()
	return linesOf(t, r.stored+"opened/"+name+".txt")
}

// includes fails unless all is there that a release's own code read from the same file.
func (o offers) includes(t *testing.T, r release, name string) {
	t.Helper()
	o.includesAll(t, r, r.opened(t, name))
}

func (o offers) includesAll(t *testing.T, r release, want offers) {
	t.Helper()
	if gone := want.without(o); len(gone) > 0 || len(want) == 0 {
		t.Errorf("%s read this, and today's code does not:\n  %s", r.commit, strings.Join(gone, "\n  "))
	}
}

// writtenIn drops the lines about the fields that an estate file leaves out, because a release may give those a safer
// default.
func (o offers) writtenIn(t *testing.T, file []byte) offers {
	var document any
	check(t, yaml.Unmarshal(file, &document))
	values := offers{}
	values.leaves("file", reflect.ValueOf(document))

	written := map[string]bool{}
	for line := range values {
		path, value, _ := strings.Cut(line, ": ")
		written[path] = value != "none"
	}

	kept := maps.Clone(o)
	maps.DeleteFunc(kept, func(line string, _ bool) bool {
		path, _, _ := strings.Cut(line, ": ")
		return strings.HasPrefix(path, "file.") && !written[path]
	})
	if !kept[`file.kind: "Estate"`] {
		t.Fatalf("not even the kind counts as written in:\n%s", file)
	}
	return kept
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
