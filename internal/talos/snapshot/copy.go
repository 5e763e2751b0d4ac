package snapshot

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"

	bolt "go.etcd.io/bbolt"
)

// headSize covers the two pages at the start of a database, of up to 64 KiB each. Every commit changes one of them.
const headSize = 128 << 10

// maxCopies is how often a database that changes is copied.
const maxCopies = 8

// ErrChanging says that no copy of a database could be trusted.
var ErrChanging = errors.New("etcd wrote to its database during each copy")

// Copy copies the file of a database that etcd may have open, and fails rather than leave a torn copy. open reads
// the file from its start. The copy has no digest.
//
// A commit never overwrites a page that the commit before it uses. So a copy is whole if no commit ended while it was
// made. But an etcd that fails and restarts commits every few seconds, without new data. Then two
// copies in a row have to be sound and to hold the same.
func Copy(to *os.File, open func() (io.ReadCloser, error)) error {
	var before []byte
	for range maxCopies {
		if err := Empty(to); err != nil {
			return err
		}
		if err := readInto(to, open, 1<<62); err != nil {
			return err
		}
		var head bytes.Buffer
		if err := readInto(&head, open, headSize); err != nil {
			return err
		}
		copied, err := io.ReadAll(io.NewSectionReader(to, 0, headSize))
		if err != nil || bytes.Equal(copied, head.Bytes()) {
			return err
		}
		sum := contentSum(to)
		if sum != nil && bytes.Equal(sum, before) {
			return nil
		}
		before = sum
	}
	return errors.Join(ErrChanging, Empty(to))
}

func readInto(to io.Writer, open func() (io.ReadCloser, error), limit int64) error {
	from, err := open()
	if err != nil {
		return err
	}
	_, err = io.Copy(to, io.LimitReader(from, limit))
	return errors.Join(err, from.Close())
}

// Empty makes a file ready to be written again.
func Empty(f *os.File) error {
	_, err := f.Seek(0, io.SeekStart)
	return errors.Join(err, f.Truncate(0))
}

// contentSum is a digest of all keys and values, wherever in the file they are; nil if the database is damaged.
func contentSum(f *os.File) []byte {
	h := sha256.New()
	err := view(f, func(tx *bolt.Tx) error {
		if err := readHistory(f, tx, &Facts{}); err != nil {
			return err
		}
		return tx.ForEach(func(name []byte, b *bolt.Bucket) error {
			return b.ForEach(func(key, value []byte) error {
				_, err := fmt.Fprintf(h, "%q %q %d %s", name, key, len(value), value)
				return err
			})
		})
	})
	if err != nil {
		return nil
	}
	return h.Sum(nil)
}
