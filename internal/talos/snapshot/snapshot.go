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

	Written time.Time // when a Lease was last renewed, which a running cluster does every few seconds; zero if it has none
	Cluster string    // the UID of kube-system, which a restore keeps; empty if no API server has written to it
	Alarms  []string  // such as NOSPACE and CORRUPT, sorted
}

// Inspect checks a snapshot as etcd sends it: a database, and behind it its SHA-256. It checks
// every page and reads every key, so it finds a damaged database even if the digest fits. But only the
// digest shows a change inside a value.
func Inspect(f *os.File) (Facts, error) {
	facts, err := checkDigest(f)
	if err != nil {
		return Facts{}, err
	}
	err = readKeys(f, &facts)
	return facts, err
}

// Signed says whether a file ends with a digest, as etcd tells it: by its size. Inspect checks the digest.
func Signed(f *os.File) (bool, error) {
	info, err := f.Stat()
	return err == nil && info.Size() > sha256.Size && info.Size()%512 == sha256.Size, err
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

// readKeys reads the whole database.
func readKeys(f *os.File, facts *Facts) error {
	return view(f, func(tx *bolt.Tx) (err error) {
		if index := tx.Bucket([]byte("meta")).Get([]byte("consistent_index")); len(index) == 8 {
			facts.Index = binary.BigEndian.Uint64(index)
		}
		if facts.Members, err = members(tx); err != nil {
			return damaged(err)
		}
		if facts.Alarms, err = alarms(tx); err != nil {
			return damaged(err)
		}
		if err := readHistory(f, tx, facts); err != nil {
			return damaged(err)
		}
		return tx.ForEach(func(name []byte, b *bolt.Bucket) error {
			if string(name) == "key" { // readHistory has counted these
				return nil
			}
			return entries(f, b, func(_, _ []byte) error { facts.Keys++; return nil })
		})
	})
}

func damaged(why error) error { return fmt.Errorf("its database is damaged: %w", why) }

// view reads a database of etcd whose pages are in order. The libraries panic if an entry makes no sense.
func view(f *os.File, read func(*bolt.Tx) error) (err error) {
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if r := recover(); r != nil {
			err = damaged(fmt.Errorf("%v", r))
		}
	}()
	info, err := f.Stat()
	if err != nil {
		return err
	}
	db, err := bolt.Open(f.Name(), 0o400, &bolt.Options{ReadOnly: true, Timeout: time.Second, OpenFile: same(f)})
	if err != nil {
		return fmt.Errorf("it does not open as a database: %w", err)
	}
	defer func() { _ = db.Close() }()
	return db.View(func(tx *bolt.Tx) error {
		if err := checkPages(f, info.Size(), tx); err != nil {
			return damaged(err)
		}
		if tx.Bucket([]byte("meta")) == nil || tx.Bucket([]byte("key")) == nil {
			return errors.New("it is a database, but not etcd's")
		}
		return read(tx)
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
