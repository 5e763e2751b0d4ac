package store

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"sync"
	"time"

	"bastide/internal/estate/checkout"
)

// Entry is one line of a journal: what became of a step, and when. It holds no
// secret.
type Entry struct {
	At     time.Time `json:"at"`
	Step   string    `json:"step,omitempty"`
	Op     string    `json:"op,omitempty"`
	Phase  string    `json:"phase"` // of a step: started, finished, failed, skipped; of the run: Begun, Planned, Ended
	TookMS int64     `json:"tookMs,omitempty"`
	Error  string    `json:"error,omitempty"`
	Text   string    `json:"text,omitempty"` // the command, in the first line; the title of a plan

	// The first line also has these. Older journals lack them.
	Person  string `json:"person,omitempty"`  // the name in the file
	User    string `json:"user,omitempty"`    // user@host
	Version string `json:"version,omitempty"` // of bastide
	Line    string `json:"line,omitempty"`    // the command with its flags
	checkout.Origin

	Plan        []PlannedStep `json:"plan,omitempty"`
	Interrupted bool          `json:"interrupted,omitempty"` // in the last line: the user stopped the run
}

// The phases of a run as a whole.
const (
	Begun   = "begun"
	Planned = "planned"
	Ended   = "ended"
)

// PlannedStep is a step that a plan changes.
type PlannedStep struct {
	Step       string   `json:"step"`
	Op         string   `json:"op"`
	Node       string   `json:"node,omitempty"`
	Disruption string   `json:"disruption,omitempty"`
	Reason     string   `json:"reason,omitempty"`
	Changes    []string `json:"changes,omitempty"` // lines, as the plan shows them
}

// Journal is the account of one run, kept as one object that is encrypted to the
// file's recipients: lines of JSON. It is a convenience. That it cannot be written
// is said once and is no failure.
type Journal struct {
	s       *Store
	key     string
	stop    chan struct{}
	stopped sync.WaitGroup
	writing sync.Mutex // an older state must not overwrite a newer one

	mu      sync.Mutex
	lines   bytes.Buffer
	changed bool
	version string // of what was written last
	said    bool
}

// every is how often a journal is written while a run goes on.
const every = 30 * time.Second

// Journal begins the account of a run under a lock. first has what the lock does not know of the run.
func (s *Store) Journal(ctx context.Context, h *Held, first Entry) *Journal {
	now := time.Now().UTC()
	j := &Journal{s: s, key: fmt.Sprintf("%s%s-%s.jsonl.age", journalPrefix, now.Format(journalTime), h.ID),
		stop: make(chan struct{})}
	h.mu.Lock()
	l := h.lock
	h.mu.Unlock()
	first.At = now
	first.Phase = Begun
	first.Text = l.Command
	first.Version = l.Version
	first.User = l.Holder.User + "@" + l.Holder.Host
	j.Add(first)
	beyond := context.WithoutCancel(ctx)
	j.stopped.Go(func() { repeat(every, j.stop, func() { j.write(beyond) }) })
	return j
}

// Add notes an entry.
func (j *Journal) Add(e Entry) {
	j.mu.Lock()
	defer j.mu.Unlock()
	e.At = e.At.UTC()
	if line, err := json.Marshal(e); err == nil {
		j.lines.Write(line)
		j.lines.WriteByte('\n')
		j.changed = true
	}
}

// Plan notes a plan and writes the journal at once, so that a run that is killed has one too.
func (j *Journal) Plan(ctx context.Context, title string, steps []PlannedStep) {
	j.Add(Entry{At: time.Now(), Phase: Planned, Text: title, Plan: steps})
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), forRelease)
	defer cancel()
	j.write(ctx)
}

// Close ends the account with what came of the run, and writes it, also when the
// context has ended.
func (j *Journal) Close(ctx context.Context, result error, interrupted bool) {
	close(j.stop)
	j.stopped.Wait()
	end := Entry{At: time.Now(), Phase: Ended, Interrupted: interrupted}
	if result != nil {
		end.Error = result.Error()
	}
	j.Add(end)
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), forRelease)
	defer cancel()
	j.write(ctx)
}

func (j *Journal) write(ctx context.Context) {
	j.writing.Lock()
	defer j.writing.Unlock()
	j.mu.Lock()
	plain, changed, before := bytes.Clone(j.lines.Bytes()), j.changed, j.version
	j.changed = false
	j.mu.Unlock()
	if !changed {
		return
	}
	sealed, err := j.s.o.Seal(plain)
	var o object
	if err == nil {
		o, err = j.s.put(ctx, j.key, sealed, "application/age")
	}
	if err == nil && before != "" {
		_ = j.s.erase(ctx, j.key, before) // the lifecycle rule removes what stays
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	if err == nil {
		j.version = o.version
		return
	}
	j.changed = true
	if !j.said {
		j.said = true
		j.s.o.Notice(fmt.Sprintf("could not write the journal of this run to %s in the bucket %s: %v; the run continues", j.key, j.s.Name, err))
	}
}
