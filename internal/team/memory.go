package team

import (
	"context"
	"encoding/json"
	"errors"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/store"
	"bastide/internal/vault"
)

// Memory is what the estate's bucket remembers against old checkouts: the ledger of keys, the files that were
// applied, and the counts of the last one. It is no state file. If it is lost, only those checks know less. It is safe
// for concurrent use.
type Memory struct {
	Estate  *estate.Estate
	Bucket  func() (*store.Store, error)
	Readmit []string // names of the file whose keys may come back
	Notice  func(string)

	mu   sync.Mutex
	last *reading // nil before the first
}

// record is the content of the object.
type record struct {
	Format int          `json:"format"`
	Keys   vault.Ledger `json:"keys"`
	Files  []string     `json:"files"` // digests, the newest last

	Counts map[string]int `json:"counts,omitempty"` // of the pools, in the file that was applied last
	Named  string         `json:"named,omitempty"`  // see Revision
}

const (
	recordFormat = 1
	mostFiles    = 200
	// readPatience lets a plan go on while the bucket is down.
	readPatience = 10 * time.Second
)

type reading struct {
	record
	lost   string // "missing" or "damaged"; such an object is written again
	unread error  // such an object is left alone
}

// Refresh reads the bucket while the caller reads the estate. The other methods wait for the answer.
func (m *Memory) Refresh(ctx context.Context) {
	m.mu.Lock()
	go func() {
		defer m.mu.Unlock()
		m.last = m.read(ctx)
	}()
}

func (m *Memory) read(ctx context.Context) *reading {
	if m.Estate.Complete() != nil { // an estate with placeholders cannot exist
		return &reading{}
	}
	bucket, err := m.Bucket()
	if err != nil {
		return &reading{unread: errors.New("this run has no usable API key of Scaleway")}
	}
	ctx, cancel := context.WithTimeout(ctx, readPatience)
	defer cancel()
	text, err := bucket.TeamRecord(ctx)
	if err != nil {
		return &reading{unread: err}
	}
	var r record
	err = json.Unmarshal(text, &r)
	switch {
	case text == nil:
		return &reading{lost: "missing"}
	case r.Format > recordFormat:
		return &reading{unread: errors.New("a later version of bastide wrote it")}
	case err != nil, r.Format != recordFormat, slices.ContainsFunc(r.Keys, malformed):
		return &reading{lost: "damaged"}
	}
	return &reading{record: r}
}

func malformed(k vault.KeyRecord) bool {
	return k.Digest == "" || k.Version < 0 || strings.ContainsFunc(k.Name, unicode.IsControl) ||
		!slices.Contains([]vault.KeyState{"", vault.Demoted, vault.Removed}, k.State)
}

// current is the last reading. A command that surveys nothing gets one when it first encrypts.
func (m *Memory) current() reading {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.last == nil {
		m.last = m.read(context.Background())
		if m.last.unread != nil && len(m.Estate.Recipients()) > 1 { // a single recipient is the user
			m.Notice(m.last.note() + "; make sure that your checkout is current before you commit")
		}
	}
	return *m.last
}

// Recall completes the ledger of the bundle's header; see vault.File.
func (m *Memory) Recall(header vault.Ledger) vault.Ledger {
	return m.current().Keys.Merge(header...).Readmit(m.Named())
}

// Named lists the keys of the file that the user readmits.
func (m *Memory) Named() vault.Ledger {
	return vault.KeysOf(m.Estate).Where(func(k vault.KeyRecord) bool { return slices.Contains(m.Readmit, k.Name) })
}

// CheckReadmit refuses a name that the file does not have.
func (m *Memory) CheckReadmit() error {
	for _, name := range m.Readmit {
		if known := vault.KeysOf(m.Estate).Names(); !slices.Contains(known, name) {
			return outcome.Refuse("nothing was done", "--readmit names "+name+", and the file has no such person or key",
				"name one of "+strings.Join(known, ", "))
		}
	}
	return nil
}

func (r reading) note() string {
	const consequence = ", so only " + vault.FileName + " says whose keys have left"
	switch {
	case r.unread != nil:
		return store.TeamKey + " in the estate's bucket was not read (" + r.unread.Error() + ")" + consequence
	case r.lost != "":
		return store.TeamKey + " in the estate's bucket is " + r.lost + consequence +
			"; the next up that changes something writes it"
	}
	return ""
}

// fileIsOld says that the file was applied once, and another one after it.
func (m *Memory) fileIsOld() bool {
	files := m.current().Files
	i := slices.Index(files, m.Estate.Digest)
	return i >= 0 && i < len(files)-1
}

// Counts reads how many permanent nodes each pool had at the last up. It is empty if the bucket does not remember.
func (m *Memory) Counts(ctx context.Context) (map[string]int, error) {
	have := m.read(ctx)
	if have.unread != nil {
		return nil, outcome.CannotTell("cannot tell which nodes are permanent",
			store.TeamKey+" in the estate's bucket was not read: "+have.unread.Error(), "try again when it can be read")
	}
	return have.Counts, nil
}

// countsOf is nil for a file without pools.
func countsOf(e *estate.Estate) map[string]int {
	if len(e.Pools) == 0 {
		return nil
	}
	counts := map[string]int{}
	for _, p := range e.Pools {
		counts[p.Name] = p.Count
	}
	return counts
}

// applying says what a run does with the file.
type applying struct {
	whole   bool // the estate will be as the file says
	changes bool // that takes a change
}

// keep writes the ledger, and the counts and digest of an applied file, unless the bucket has them. The caller holds
// the lock.
func (m *Memory) keep(ctx context.Context, keys vault.Ledger, run applying) error {
	have := m.current()
	if have.unread != nil {
		if have = *m.read(ctx); have.unread != nil {
			return errors.New(have.note())
		}
	}
	want := record{recordFormat, have.Keys.Merge(keys...), have.Files, have.Counts, have.Named}
	if run.whole {
		want.Counts = countsOf(m.Estate)
	}
	if run.whole && run.changes {
		others := slices.DeleteFunc(slices.Clone(have.Files), func(file string) bool { return file == m.Estate.Digest })
		want.Files = append(others[max(0, len(others)+1-mostFiles):], m.Estate.Digest)
		want.Named = RevisionOf(m.Estate).Named
	}
	if reflect.DeepEqual(want, have.record) {
		return nil
	}
	m.mu.Lock()
	m.last = &reading{record: want} // also if the write fails, so that the bundle's header gets it
	m.mu.Unlock()
	text, err := json.Marshal(want)
	if err != nil {
		return err
	}
	bucket, err := m.Bucket()
	if err != nil {
		return err
	}
	return bucket.KeepTeamRecord(ctx, append(text, '\n'))
}
