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
)

// Memory keeps a copy of the record of what a webhook was told. No single place is enough: a fresh machine has
// only the bucket, which a reader's key cannot write, and which fails with Scaleway. So each round merges the
// copies that it can read, and corrects those that differ. With none, it tells a problem again.
type Memory interface {
	// AlertRecord returns nil if there is none.
	AlertRecord(ctx context.Context, name string) ([]byte, error)
	KeepAlertRecord(ctx context.Context, name string, text []byte) error
}

// entry is the last message about an alert. It has no text, because a record is not encrypted.
type entry struct {
	Identity
	Cause string    `json:"cause"`
	Task  string    `json:"task,omitempty"`
	Open  bool      `json:"open"`
	At    time.Time `json:"at"`
}

type record []entry

// endsKept is how long the end of an alert outvotes an old copy in which it is open.
const endsKept = 30 * 24 * time.Hour

func (r record) find(id Identity) int {
	return slices.IndexFunc(r, func(e entry) bool { return e.Identity == id })
}

func (r record) isOpen(id Identity) bool {
	i := r.find(id)
	return i >= 0 && r[i].Open
}

func (r record) has(e entry) bool {
	i := r.find(e.Identity)
	return i >= 0 && r[i].Open == e.Open && r[i].At.Equal(e.At)
}

func (r record) open() (out []Alert) {
	for _, e := range r {
		if e.Open {
			out = append(out, Alert{Identity: e.Identity, Cause: e.Cause, Task: e.Task, since: e.At})
		}
	}
	return out
}

// merge takes the later entry of each alert.
func (r *record) merge(entries ...entry) {
	for _, e := range entries {
		if i := r.find(e.Identity); i < 0 {
			*r = append(*r, e)
		} else if e.At.After((*r)[i].At) {
			(*r)[i] = e
		}
	}
}

func (r *record) set(alerts []Alert, open bool, now time.Time) {
	for _, a := range alerts {
		e := entry{a.Identity, a.Cause, a.Task, open, now.UTC()}
		if i := r.find(a.Identity); i >= 0 && !e.At.After((*r)[i].At) { // another machine's clock is ahead
			e.At = (*r)[i].At.Add(time.Millisecond)
		}
		r.merge(e)
	}
}

// recalled is the copy in one memory.
type recalled struct {
	Memory
	record
	err error
}

// recall merges the copies into the sender's record. A damaged one counts as empty.
func (s *Sender) recall(ctx context.Context, name string, memories []Memory) []recalled {
	var copies []recalled
	for _, m := range memories {
		ctx, cancel := context.WithTimeout(ctx, s.patience())
		text, err := m.AlertRecord(ctx, name)
		cancel()
		c := recalled{Memory: m, err: err}
		if json.Unmarshal(text, &c.record) != nil {
			c.record = nil
		}
		s.record.merge(c.record...)
		copies = append(copies, c)
	}
	return copies
}

// remember writes the copies that lack the last message about an alert on which any copy is wrong. A copy that is
// right can still be older than a wrong one, which a reader cannot correct. It leaves those that it could not read.
func (s *Sender) remember(ctx context.Context, name string, copies []recalled, now time.Time) (notes []string) {
	s.record = slices.DeleteFunc(s.record, func(e entry) bool {
		return !e.Open && now.Sub(e.At) > endsKept && !slices.ContainsFunc(copies, func(c recalled) bool { return c.isOpen(e.Identity) })
	})
	disputed := func(e entry) bool {
		return slices.ContainsFunc(copies, func(c recalled) bool { return e.Open != c.isOpen(e.Identity) })
	}
	for _, c := range copies {
		if !slices.ContainsFunc(s.record, func(e entry) bool { return disputed(e) && !c.has(e) }) {
			continue
		}
		if c.err == nil {
			c.err = s.keep(ctx, c.Memory, name)
		}
		if c.err != nil {
			notes = append(notes, "another run may repeat the webhook's open alerts: "+c.err.Error())
		}
	}
	return notes
}

func (s *Sender) keep(ctx context.Context, m Memory, name string) error {
	text, err := json.Marshal(s.record)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, s.patience())
	defer cancel()
	return m.KeepAlertRecord(ctx, name, append(text, '\n'))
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
	file := filepath.Join(string(f), name)
	if err := os.WriteFile(file+".new", text, 0o600); err != nil {
		return err
	}
	return os.Rename(file+".new", file)
}
