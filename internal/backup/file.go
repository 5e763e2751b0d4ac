package backup

import (
	"bufio"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/klauspost/compress/zstd"

	"bastide/internal/session"
	"bastide/internal/store"
	"bastide/internal/talos/snapshot"
)

// WriteFile writes a database to a new file, in the form that the bucket has. The file gets its name when it
// was read back and opened.
func WriteFile(s *session.Session, database *os.File, path string) (err error) {
	bundle, err := s.Bundle()
	if err != nil {
		return err
	}
	f, err := os.CreateTemp(filepath.Dir(path), filepath.Base(path)+".part*")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close(), removeIfThere(f.Name())) }()
	if err := errors.Join((&Bucket{Session: s}).packSnapshot(f, database), f.Sync()); err != nil {
		return err
	}
	if _, err := f.Seek(0, io.SeekStart); err != nil {
		return err
	}
	back, _, err := readSnapshot(f, bundle.DecryptSnapshot, true)
	if err != nil {
		return err
	}
	return errors.Join(back.Close(), os.Rename(f.Name(), path))
}

func removeIfThere(path string) error {
	if err := os.Remove(path); !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return nil
}

// WriteTo copies a database that was checked to a store, such as the replica, and returns its ID there.
func WriteTo(
	ctx context.Context, s *session.Session, to *store.Store, database *os.File, facts snapshot.Facts,
	taken time.Time, by string,
) (string, error) {
	taken = taken.UTC().Truncate(time.Second)
	id := taken.Format(time.RFC3339)
	snap := Snapshot{ID: id, Taken: taken, By: by, Key: by + "-" + id + ".snap.zst.age", Checked: &taken, Size: facts.Size,
		Revision: facts.Revision, Keys: facts.Keys}
	return id, to.CopySnapshot(ctx, snap, func(w io.Writer) error {
		return (&Bucket{Session: s}).packSnapshot(w, database)
	})
}

// Unpack copies the database in a file. It decrypts and decompresses one that WriteFile wrote, or that comes from the
// bucket.
func Unpack(s *session.Session, to io.Writer, file io.Reader) error {
	from := bufio.NewReader(file)
	if begins(from, "age-encryption.org/") {
		bundle, err := s.Bundle()
		if err != nil {
			return err
		}
		plain, err := bundle.DecryptSnapshot(from)
		if err != nil {
			return err
		}
		from = bufio.NewReader(plain)
	}
	if !begins(from, "\x28\xb5\x2f\xfd") { // of zstd
		_, err := from.WriteTo(to)
		return err
	}
	return decompress(to, from)
}

func decompress(to io.Writer, from io.Reader) error {
	unpacked, err := zstd.NewReader(from)
	if err != nil {
		return err
	}
	defer unpacked.Close()
	_, err = unpacked.WriteTo(to)
	return err
}

func begins(r *bufio.Reader, with string) bool {
	head, _ := r.Peek(len(with)) // the next read fails too
	return string(head) == with
}
