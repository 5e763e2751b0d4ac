package team

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
	"unicode"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/store"
	"bastide/internal/vault"
)

// Memory is what the estate's bucket remembers against old checkouts: the ledger of keys, the files that were
// applied, the counts and the home zone of the last one, and the retention of backups. It is no state file. If it is
// lost, only those checks know less. It is safe for concurrent use.
type Memory struct {
	Estate  *estate.Estate
	Bucket  func() (*store.Store, error)
	Readmit []string // names of the file whose keys may come back
	Notice  func(string)

	refreshed atomic.Pointer[chan struct{}] // is closed when the last Refresh has its answer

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

	Retention *Retention `json:"retention,omitempty"` // older releases drop it
	Home      string     `json:"home,omitempty"`      // the zone of scaleway.zones; likewise
	Facts     []string   `json:"facts,omitempty"`     // names of the file's backup facts, which a plan has shown; likewise

	Terms    terms     `json:"terms,omitempty"`    // of people's credentials; likewise
	HomeKeys *homeKeys `json:"homeKeys,omitempty"` // likewise
	Secrets  *Secrets  `json:"secrets,omitempty"`  // likewise
	Bastion  *bastion  `json:"bastion,omitempty"`  // likewise

	Mentions bool `json:"mentions,omitempty"` // the last file mentioned all that it inherited; likewise
}

const (
	recordFormat = 1
	mostFiles    = 200
	// readPatience lets a plan go on while the bucket is down.
	readPatience = 10 * time.Second
)

// How the object can be lost.
const (
	missing = "missing"
	damaged = "damaged"
)

type reading struct {
	record
	lost   string // missing or damaged; such an object is written again
	unread error  // such an object is left alone
}

// Refresh reads the bucket while the caller reads the estate. The other methods wait for the answer.
func (m *Memory) Refresh(ctx context.Context) {
	m.lock()
	done := make(chan struct{})
	m.refreshed.Store(&done)
	go func() {
		defer close(done)
		defer m.mu.Unlock()
		m.last = m.read(ctx)
	}()
}

// lock waits for a Refresh on a channel, because a wait for a mutex would stop the fake clock of tests.
func (m *Memory) lock() {
	if done := m.refreshed.Load(); done != nil {
		<-*done
	}
	m.mu.Lock()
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
		return &reading{lost: missing}
	case r.Format > recordFormat:
		return &reading{unread: errors.New("a later version of bastide wrote it")}
	case err != nil, r.Format != recordFormat, slices.ContainsFunc(r.Keys, malformed):
		return &reading{lost: damaged}
	}
	return &reading{record: r}
}

func malformed(k vault.KeyRecord) bool {
	return k.Digest == "" || k.Version < 0 || strings.ContainsFunc(k.Name, unicode.IsControl) ||
		!slices.Contains([]vault.KeyState{"", vault.Demoted, vault.Removed}, k.State)
}

// current is the last reading. A command that surveys nothing gets one when it first encrypts.
func (m *Memory) current() reading {
	m.lock()
	defer m.mu.Unlock()
	if m.last == nil {
		m.last = m.read(context.Background())
		if m.last.unread != nil && len(m.Estate.Recipients()) > 1 { // a single recipient is the user
			m.Notice(m.last.note() + "; make sure that your checkout is current before you commit")
		}
	}
	return *m.last
}

// Unread returns why the record in the bucket could not be read, or nil.
func (m *Memory) Unread() error { return m.current().unread }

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
	const consequence = ", so only " + vault.FileName + " records whose keys were removed"
	switch {
	case r.unread != nil:
		return store.TeamKey + " in the estate's bucket was not read (" + r.unread.Error() + ")" + consequence
	case r.lost != "":
		return store.TeamKey + " in the estate's bucket is " + r.lost + consequence +
			"; the next up that changes something writes it"
	}
	return ""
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

// Home returns the home zone of the last applied file, or nothing. applied says that there may be such a file.
func (m *Memory) Home() (zone string, applied bool) {
	have := m.current()
	return have.Home, len(have.Files) > 0 || have.unread != nil || have.lost == damaged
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

// Scope says how much of its file a run may write into the memory.
type Scope int

// The scopes. Each includes those before it.
const (
	// OnlyKeys is for a part of a plan.
	OnlyKeys Scope = iota
	// FirstFile is for a restore, whose file may be old. It counts as applied only if the bucket remembers no other.
	FirstFile
	// AppliedFile records the file with its counts, and can raise the retention.
	AppliedFile
	// LowerRetention is for a person's up or upgrade, whose plan names the backups that will go.
	LowerRetention
)

// applying says what a run does with the file.
type applying struct {
	scope    Scope
	changes  bool // its plan is not empty
	terms    terms
	homeKeys *homeKeys // nil if they do not change
	secrets  *Secrets  // nil if the run does not record them
	bastion  *bastion  // likewise
}

// withFile returns the record after a run has applied a file.
func (r record) withFile(e *estate.Estate, run applying) record {
	remembersFile := len(r.Files) > 0 || r.Counts != nil || r.Retention != nil
	if run.scope >= FirstFile {
		r.Home = e.Home()
	}
	if run.scope == OnlyKeys || (run.scope == FirstFile && remembersFile) {
		return r
	}

	change := changeOf(r.Retention, e)
	retention := change.withoutLowering()
	if run.scope == LowerRetention {
		retention = change.To
	}
	r.Retention = &retention
	r.Counts = countsOf(e)
	r.Mentions = len(estate.Unmentioned(e)) == 0
	if run.scope == LowerRetention { // a person has seen the plan
		r.Facts = factNames(e)
	}

	if run.changes || retention != change.From {
		others := slices.DeleteFunc(slices.Clone(r.Files), func(file string) bool { return file == e.Digest })
		r.Files = slices.Concat(others[max(0, len(others)+1-mostFiles):], []string{e.Digest})
		r.Named = RevisionOf(e).Named
	}
	return r
}

// keep writes the ledger, and what the run may record of its file, unless the bucket has them. The caller holds the
// lock.
func (m *Memory) keep(ctx context.Context, keys vault.Ledger, run applying) error {
	have := m.current()
	if have.unread != nil {
		if have = *m.read(ctx); have.unread != nil {
			return errors.New(have.note())
		}
		run.scope = min(run.scope, AppliedFile) // the plan could not name the backups that would go
	}

	want := have.withFile(m.Estate, run)
	want.Format = recordFormat
	want.Keys = have.Keys.Merge(keys...)
	want.Terms = have.Terms.merge(run.terms)
	want.HomeKeys = cmp.Or(run.homeKeys, have.HomeKeys)
	want.Bastion = cmp.Or(run.bastion, have.Bastion)
	want.Secrets = run.secrets.after(have.Secrets)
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
