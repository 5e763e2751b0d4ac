package snapshot

import (
	"crypto/sha256"
	"encoding/binary"
	"os"
	"path/filepath"
	"strings"
	"testing"

	bolt "go.etcd.io/bbolt"
)

// database is a file as etcd sends it, with three revisions.
func database(t *testing.T, buckets ...string) []byte {
	t.Helper()
	path := filepath.Join(t.TempDir(), "db")
	db, err := bolt.Open(path, 0o600, nil)
	if err != nil {
		t.Fatal(err)
	}
	err = db.Update(func(tx *bolt.Tx) error {
		for _, name := range buckets {
			b, err := tx.CreateBucket([]byte(name))
			if err != nil {
				return err
			}
			if name == "meta" {
				err = b.Put([]byte("consistent_index"), binary.BigEndian.AppendUint64(nil, 42))
			}
			for revision := uint64(5); name == "key" && revision < 8 && err == nil; revision++ {
				err = b.Put(append(binary.BigEndian.AppendUint64(nil, revision), "_\x00\x00\x00\x00\x00\x00\x00\x00"...), []byte("\x0a\x05a key"))
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return signed(content)
}

func signed(content []byte) []byte {
	sum := sha256.Sum256(content)
	return append(content, sum[:]...)
}

func inspect(t *testing.T, content []byte) (Facts, error) {
	t.Helper()
	f, err := Scratch()
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = f.Close() }()
	if _, err := f.Write(content); err != nil {
		t.Fatal(err)
	}
	return Inspect(f)
}

func TestInspect(t *testing.T) {
	whole := database(t, "key", "meta")
	facts, err := inspect(t, whole)
	if err != nil {
		t.Fatal(err)
	}
	if facts.Revision != 7 || facts.Keys != 4 || facts.Index != 42 || facts.Size != int64(len(whole)) {
		t.Errorf("it holds %+v", facts)
	}
}

func TestInspectFindsDamage(t *testing.T) {
	whole := database(t, "key", "meta")
	plain := whole[:len(whole)-sha256.Size]
	changed := append([]byte(nil), whole...)
	changed[len(changed)/2] ^= 1
	senseless := append([]byte(nil), plain...)
	for i := 2 * os.Getpagesize(); i < len(senseless); i++ {
		senseless[i] = 0xff
	}
	for name, c := range map[string]struct {
		content []byte
		want    string
	}{
		"empty":                   {nil, "was cut"},
		"without the digest":      {plain, "was cut"},
		"cut at a page":           {whole[:len(whole)-4096], "its SHA-256"},
		"one bit changed":         {changed, "its SHA-256"},
		"no database":             {signed(make([]byte, 64<<10)), "does not open as a database"},
		"pages that say nonsense": {signed(senseless), "damaged"},
		"another program's":       {database(t, "users"), "not etcd's"},
	} {
		if _, err := inspect(t, c.content); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", name, err, c.want)
		}
	}
}
