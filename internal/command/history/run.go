package history

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"bastide/internal/estate/checkout"
	"bastide/internal/plan/run"
	"bastide/internal/store"
)

// Result is what came of a run.
type Result string

// The results of a run.
const (
	Done        Result = "done"
	Failed      Result = "failed"
	Interrupted Result = "interrupted"
	Running     Result = "running"
	Killed      Result = "killed" // its journal has no end, and it does not hold the lock
	Unknown     Result = "unknown"
)

// Run is one command that took the estate's lock.
type Run struct {
	ID      string     `json:"id"`
	Began   time.Time  `json:"began"`
	Ended   *time.Time `json:"ended,omitempty"`
	Person  string     `json:"person,omitempty"`  // the name in the file
	User    string     `json:"user,omitempty"`    // user@host
	Version string     `json:"version,omitempty"` // of bastide
	Command string     `json:"command,omitempty"` // older journals lack its flags
	checkout.Origin
	Result Result `json:"result"`
	Error  string `json:"error,omitempty"`
	Unread string `json:"unread,omitempty"` // why the journal could not be read
	Steps  []Step `json:"steps,omitempty"`
}

// Step is a step of a run's plans, with what came of it.
type Step struct {
	ID         string     `json:"id"`
	Op         string     `json:"op"`
	Plan       string     `json:"plan,omitempty"` // its title; a run can have several
	Node       string     `json:"node,omitempty"`
	Disruption string     `json:"disruption,omitempty"`
	Reason     string     `json:"reason,omitempty"`
	Changes    []string   `json:"changes,omitempty"`
	Planned    *time.Time `json:"planned,omitempty"`
	Started    *time.Time `json:"started,omitempty"`
	Result     string     `json:"result"` // the last that is known: planned, started, finished, failed or skipped
	TookMS     int64      `json:"tookMs,omitempty"`
	Error      string     `json:"error,omitempty"`
}

// Who is the person or, without one, the user and the host; empty if the journal is too old to say.
func (r Run) Who() string { return cmp.Or(r.Person, r.User) }

// Parse reads the lines of a journal. It passes over phases that it does not know.
func Parse(lines []byte) (Run, error) {
	r := Run{Result: Killed}
	open := map[string]int{} // the steps that have not ended, by their ID
	for line := range bytes.Lines(lines) {
		var e store.Entry
		if err := json.Unmarshal(line, &e); err != nil {
			return r, fmt.Errorf("it is damaged: %w", err)
		}
		switch e.Phase {
		case store.Begun:
			r.Began = e.At
			r.Person = e.Person
			r.User = e.User
			r.Origin = e.Origin
			r.Command = cmp.Or(e.Line, e.Text)
			r.Version = strings.TrimPrefix(e.Version, "bastide/")
		case store.Planned:
			for _, p := range e.Plan {
				open[p.Step] = len(r.Steps)
				r.Steps = append(r.Steps,
					Step{ID: p.Step, Op: p.Op, Plan: e.Text, Node: p.Node, Disruption: p.Disruption, Reason: p.Reason,
						Changes: p.Changes, Planned: &e.At, Result: store.Planned})
			}
		case store.Ended:
			r.Ended = &e.At
			r.Error = e.Error
			r.Result = resultOf(e)
		case string(run.Started), string(run.Finished), string(run.Broke), string(run.Skipped):
			r.note(e, open)
		}
	}
	if r.Began.IsZero() {
		return r, errors.New("it has no beginning")
	}
	return r, nil
}

// note adds an event to its step. Older journals have no plan, so the event may be the first of it.
func (r *Run) note(e store.Entry, open map[string]int) {
	i, known := open[e.Step]
	if !known {
		i = len(r.Steps)
		r.Steps = append(r.Steps, Step{ID: e.Step, Op: e.Op})
		open[e.Step] = i
	}
	step := &r.Steps[i]
	step.Result = e.Phase
	step.TookMS = e.TookMS
	step.Error = e.Error
	if e.Phase == string(run.Started) {
		step.Started = &e.At
	} else {
		delete(open, e.Step)
	}
}

func resultOf(end store.Entry) Result {
	switch {
	case end.Interrupted, end.Error == "context canceled": // older journals have only the text
		return Interrupted
	case end.Error != "":
		return Failed
	}
	return Done
}
