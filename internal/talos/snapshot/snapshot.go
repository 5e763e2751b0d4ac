// Package snapshot checks etcd's database files: whether one is whole, and what it holds.
package snapshot

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime/debug"
	"syscall"
	"time"

	bolt "go.etcd.io/bbolt"
)

// Facts say what a snapshot holds. `etcdutl snapshot status` prints the same revision and keys.
type Facts struct {
	Size     int64  // bytes of the file, with the digest at its end
	Digest   string // SHA-256 of the database, in hexadecimal
	Revision int64
	Keys     int
	Members  []string // names of the cluster's members, sorted
	Index    uint64   // the last entry of etcd's log that is in it
}

// Inspect checks a snapshot as etcd sends it: a database, and behind it its SHA-256. It reads
// every key, so it finds a damaged database even if the digest fits.
func Inspect(f *os.File) (Facts, error) {
	facts, err := checkDigest(f)
	if err != nil {
		return Facts{}, err
	}
	return facts, readKeys(f, &facts)
}

// checkDigest compares the database with the digest behind it. A file without a digest was cut, or
// copied from a member's disk.
func checkDigest(f *os.File) (Facts, error) {
	info, err := f.Stat()
	if err != nil {
		return Facts{}, err
	}
	size := info.Size() - sha256.Size
	if size <= 0 || size%512 != 0 {
		return Facts{}, fmt.Errorf("it has %d bytes and does not end with a digest, so it was cut", info.Size())
	}
	h, want := sha256.New(), make([]byte, sha256.Size)
	if _, err := io.Copy(h, io.NewSectionReader(f, 0, size)); err != nil {
		return Facts{}, err
	}
	if _, err := f.ReadAt(want, size); err != nil {
		return Facts{}, err
	}
	if have := h.Sum(nil); !bytes.Equal(have, want) {
		return Facts{}, fmt.Errorf("its SHA-256 is %x, and it should be %x", have, want)
	}
	return Facts{Size: info.Size(), Digest: hex.EncodeToString(want)}, nil
}

// readKeys reads the whole database. The library panics if a page makes no sense.
func readKeys(f *os.File, facts *Facts) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("its database is damaged: %v", r)
		}
	}()
	db, err := bolt.Open(f.Name(), 0o400, &bolt.Options{ReadOnly: true, Timeout: time.Second, OpenFile: same(f)})
	if err != nil {
		return fmt.Errorf("it does not open as a database: %w", err)
	}
	defer func() { _ = db.Close() }()
	return db.View(func(tx *bolt.Tx) error {
		meta, keys := tx.Bucket([]byte("meta")), tx.Bucket([]byte("key"))
		if meta == nil || keys == nil {
			return errors.New("it is a database, but not etcd's")
		}
		if index := meta.Get([]byte("consistent_index")); len(index) == 8 {
			facts.Index = binary.BigEndian.Uint64(index)
		}
		if last, _ := keys.Cursor().Last(); len(last) >= 8 {
			facts.Revision = int64(binary.BigEndian.Uint64(last))
		}
		if facts.Members, err = members(tx); err != nil {
			return err
		}
		return tx.ForEach(func(_ []byte, b *bolt.Bucket) error {
			return b.ForEach(func(_, _ []byte) error { facts.Keys++; return nil })
		})
	})
}

// same lets the library open a file that may have no name any more.
func same(f *os.File) func(string, int, os.FileMode) (*os.File, error) {
	return func(name string, _ int, _ os.FileMode) (*os.File, error) {
		fd, err := syscall.Dup(int(f.Fd()))
		if err != nil {
			return nil, err
		}
		return os.NewFile(uintptr(fd), name), nil
	}
}
