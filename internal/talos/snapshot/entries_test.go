package snapshot

import (
	"bytes"
	"errors"
	"fmt"
	"testing"

	bolt "go.etcd.io/bbolt"
)

func TestEntriesAreThoseOfTheLibrary(t *testing.T) {
	f, err := Scratch()
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = f.Close() }()
	db, err := bolt.Open(f.Name(), 0o600, &bolt.Options{NoSync: true, PageSize: 1024, OpenFile: same(f)})
	if err != nil {
		t.Fatal(err)
	}
	filled := db.Update(func(tx *bolt.Tx) error {
		b, err := tx.CreateBucket([]byte("key"))
		for i := 0; i < 2000 && err == nil; i++ {
			err = b.Put(fmt.Append(nil, i), bytes.Repeat(fmt.Append(nil, i), i%700))
		}
		return err
	})
	var ours, theirs bytes.Buffer
	into := func(to *bytes.Buffer) func(key, value []byte) error {
		return func(key, value []byte) error { _, err := fmt.Fprintf(to, "%s=%s\n", key, value); return err }
	}
	read := db.View(func(tx *bolt.Tx) error {
		b := tx.Bucket([]byte("key"))
		return errors.Join(entries(f, b, into(&ours)), b.ForEach(into(&theirs)))
	})
	if err := errors.Join(filled, read, db.Close()); err != nil || !bytes.Equal(ours.Bytes(), theirs.Bytes()) {
		t.Errorf("%d bytes differ from the library's %d: %v", ours.Len(), theirs.Len(), err)
	}
}
