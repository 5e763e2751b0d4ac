package alert

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"bastide/internal/atomicfile"
)

// Memory keeps a copy of the record of what a receiver was told. No single place is enough: a fresh machine has
// only the bucket, which a reader's key cannot write, and which fails with Scaleway. So each round merges the
// copies that it can read, and corrects those that differ. With none, it tells a problem again.
type Memory interface {
	// AlertRecord returns nil if there is none.
	AlertRecord(ctx context.Context, name string) ([]byte, error)
	KeepAlertRecord(ctx context.Context, name string, text []byte) error
}

// sharedRecord is the record of one receiver, with its copies.
type sharedRecord struct {
	name   string
	to     receiver
	record record
	copies []storedCopy
}

// storedCopy is the copy in one memory.
type storedCopy struct {
	Memory
	record
	unread error
}

// load merges the copies into the record. A damaged one counts as empty.
func (l *sharedRecord) load(ctx context.Context, to receiver, name string, memories []Memory) {
	if l.name != name {
		l.name, l.record = name, nil
	}
	l.to, l.copies = to, nil
	for _, m := range memories {
		ctx, cancel := context.WithTimeout(ctx, to.patience)
		text, err := m.AlertRecord(ctx, name)
		cancel()
		c := storedCopy{Memory: m, unread: err}
		if json.Unmarshal(text, &c.record) != nil {
			c.record = nil
		}
		l.record.merge(c.record...)
		l.copies = append(l.copies, c)
	}
}

// endsKept is how long an ended alert stays in the record, so that an old copy in which it is open cannot revive it.
const endsKept = 30 * 24 * time.Hour

// save brings the copies up to date. If they disagree about an alert, each copy gets its newest entry, even one that
// is right already: a wrong copy that a reader cannot write might otherwise be newer, and win the next merge. A copy
// that could not be read is not overwritten.
func (l *sharedRecord) save(ctx context.Context, now time.Time) (notes []string) {
	disputed := func(e entry) bool {
		return slices.ContainsFunc(l.copies, func(c storedCopy) bool { return !c.agrees(e) })
	}
	l.record = slices.DeleteFunc(l.record, func(e entry) bool {
		return e.state() == stateEnded && now.Sub(e.At) > endsKept && !disputed(e)
	})
	var outdated []*storedCopy
	for i, c := range l.copies {
		if slices.ContainsFunc(l.record, func(e entry) bool { return disputed(e) && !c.has(e) }) {
			outdated = append(outdated, &l.copies[i])
		}
	}
	for _, c := range outdated {
		if err := l.write(ctx, c); err != nil {
			notes = append(notes, "another run may not know what the "+l.to.kind+" was told: "+err.Error())
		}
	}
	return notes
}

func (l *sharedRecord) write(ctx context.Context, c *storedCopy) error {
	if c.unread != nil {
		return c.unread
	}
	text, err := json.Marshal(l.record)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, l.to.patience)
	defer cancel()
	if err := c.KeepAlertRecord(ctx, l.name, append(text, '\n')); err != nil {
		return err
	}
	c.record = slices.Clone(l.record)
	return nil
}

// Folder is a memory on this machine.
type Folder string

func (f Folder) AlertRecord(_ context.Context, name string) ([]byte, error) {
	text, err := os.ReadFile(filepath.Join(string(f), name))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return text, err
}

func (f Folder) KeepAlertRecord(_ context.Context, name string, text []byte) error {
	if err := os.MkdirAll(string(f), 0o700); err != nil {
		return err
	}
	return atomicfile.Write(filepath.Join(string(f), name), text, 0o600)
}
