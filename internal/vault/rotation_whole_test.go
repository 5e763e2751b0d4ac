package vault

import (
	"bytes"
	"encoding/base64"
	"errors"
	"io"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"filippo.io/age"
)

// rotated are the bundles of all stages of a whole rotation, each as another machine reads it. The last one is settled.
func rotated(t *testing.T, first *Bundle) (all []*Bundle) {
	t.Helper()
	now := time.Now()
	next, err := first.Begin("v1.13.5", now)
	for ; err == nil; next, err = next.Advance("v1.13.5", now) {
		var text []byte
		if text, err = next.encode(); err != nil {
			break
		}
		if next, err = Parse(text, now); err != nil {
			break
		}
		all = append(all, next)
		if next.Stage() == Settled {
			return all
		}
	}
	t.Fatal(err)
	return nil
}

func generated(t *testing.T) *Bundle {
	t.Helper()
	b, err := Generate("v1.13.5", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// fields are all texts of a bundle, by their path.
func fields(t *testing.T, b *Bundle) map[string]string {
	t.Helper()
	out := map[string]string{}
	var walk func(path string, v reflect.Value)
	walk = func(path string, v reflect.Value) {
		switch v = reflect.Indirect(v); {
		case path == ".Clock": // it is not stored
		case v.Kind() == reflect.Struct:
			for i := range v.NumField() {
				walk(path+"."+v.Type().Field(i).Name, v.Field(i))
			}
		case v.Kind() == reflect.String:
			out[path] = v.String()
		case v.Kind() == reflect.Slice:
			out[path] = string(v.Bytes())
		default:
			t.Fatalf("%s is of a kind that this test cannot compare", path)
		}
	}
	walk("", reflect.ValueOf(b.machine))
	return out
}

func TestWholeRotationReplacesEveryField(t *testing.T) {
	replacesEveryField(t, generated(t), ".Secrets.AESCBCEncryptionSecret")
	older := generated(t) // a bundle has one of the two kinds of keys for Secrets
	older.machine.Secrets.AESCBCEncryptionSecret = older.DataKeys().Secretbox
	older.machine.Secrets.SecretboxEncryptionSecret = ""
	replacesEveryField(t, older, ".Secrets.SecretboxEncryptionSecret")
}

func replacesEveryField(t *testing.T, first *Bundle, empty string) {
	t.Helper()
	stays := map[string]string{".Cluster.ID": "it only names the cluster, and opens nothing"}
	before := fields(t, first)
	all := rotated(t, first)
	last := all[len(all)-1]
	for path, value := range fields(t, last) {
		if _, kept := stays[path]; (before[path] == "") != (path == empty) || (before[path] != "" && kept != (value == before[path])) {
			t.Errorf("%s: empty before: %t, the same afterwards: %t", path, before[path] == "", value == before[path])
		}
	}
	if !reflect.DeepEqual(before, fields(t, first)) {
		t.Error("the first bundle itself was changed")
	}
	want := (rotation{Retired: retired{[]DataKeys{first.DataKeys()}, []string{first.TokenID(), all[0].TokenID(), all[4].TokenID()}}})
	if !reflect.DeepEqual(last.rotation, want) {
		t.Error("more or less is left than the keys for old snapshots and the IDs of old tokens")
	}
	for i, b := range all {
		if old := b.Derived("a password") == first.Derived("a password"); old != (i <= 4) {
			t.Errorf("%q has the old passwords: %t", b.Stage(), old)
		}
		if b.Whole() != (i < len(all)-1) {
			t.Errorf("%q is whole: %t", b.Stage(), b.Whole())
		}
	}
}

// While the old bundle opens an API, its owner can read a node's configuration.
func TestSecondRoundIsCreatedAfterTheOldBundleIsShutOut(t *testing.T) {
	all := rotated(t, generated(t))
	final := fields(t, all[len(all)-1])
	for _, b := range all[:len(stages)-1] {
		text, err := b.encode()
		if err != nil {
			t.Fatal(err)
		}
		for _, path := range []string{".Cluster.Secret", ".Secrets.BootstrapToken", ".Secrets.SecretboxEncryptionSecret", ".TrustdInfo.Token",
			".Certs.Etcd.Key"} {
			if value := final[path]; bytes.Contains(text, []byte(value)) || bytes.Contains(text, []byte(base64.StdEncoding.EncodeToString([]byte(value)))) {
				t.Errorf("%q has the last %s already", b.Stage(), path)
			}
		}
	}
}

func TestEverySecretOfAStageIsMasked(t *testing.T) {
	first := generated(t)
	for _, b := range rotated(t, first) {
		text, err := b.encode()
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(string(text)) {
			name, value, _ := strings.Cut(strings.Trim(line, " -\n"), ": ")
			if len(value) > 20 && name != "crt" && name != "id" && !slices.Contains(b.Secrets(), NewSecret(value)) {
				t.Errorf("%q does not mask its %s", b.Stage(), name)
			}
		}
	}
}

func TestOldSnapshotsOpenAfterRotations(t *testing.T) {
	owner, err := age.GenerateX25519Identity()
	if err != nil {
		t.Fatal(err)
	}
	snapshot := func(b *Bundle) io.Reader {
		var sealed bytes.Buffer
		w, err := File{Recipients: []string{owner.Recipient().String()}}.EncryptSnapshot(b, &sealed)
		if err != nil || w.Close() != nil {
			t.Fatal(err)
		}
		return &sealed
	}
	generations := []*Bundle{generated(t)}
	for range 2 {
		all := rotated(t, generations[len(generations)-1])
		generations = append(generations, all[len(all)-1])
	}
	last := generations[2]
	for range stages { // rotate-ca keeps what is retired, and so does a drill
		if last, err = last.Advance("v1.13.5", time.Now()); err != nil {
			t.Fatal(err)
		}
	}
	if last, err = last.Twin("v1.13.5", time.Now()); err != nil {
		t.Fatal(err)
	}
	for i, b := range generations {
		if _, err := last.DecryptSnapshot(snapshot(b)); err != nil {
			t.Errorf("a snapshot after %d rotations: %v", i, err)
		}
	}
	if _, err := generations[0].DecryptSnapshot(snapshot(generations[1])); !errors.Is(err, ErrOtherBundle) {
		t.Errorf("the old bundle opens a new snapshot: %v", err)
	}
}

func TestStageWithoutItsKeysIsRefused(t *testing.T) {
	for _, b := range rotated(t, generated(t)) {
		parts := reflect.ValueOf(b.rotation)
		for i := range parts.NumField() {
			if f := parts.Field(i); f.Kind() != reflect.Pointer || f.IsNil() {
				continue
			}
			broken := *b
			reflect.ValueOf(&broken.rotation).Elem().Field(i).SetZero()
			text, err := broken.encode()
			if _, refused := Parse(text, time.Now()); err != nil || refused == nil {
				t.Errorf("%q opens without %s (%v)", b.Stage(), parts.Type().Field(i).Name, err)
			}
		}
	}
}
