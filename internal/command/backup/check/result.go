package check

import (
	"slices"
	"strings"
	"time"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/store"
)

// Verdict is what a check says of a part, or of all. The values are in the JSON, so they never change.
type Verdict string

// The verdicts.
const (
	Passed    Verdict = "passed"
	Failed    Verdict = "failed"
	Unchecked Verdict = "unchecked" // nothing has failed, but a proof is missing
)

// Part is the verdict on one part of a point.
type Part struct {
	Name    string  `json:"name"`
	Verdict Verdict `json:"verdict"`
	Detail  string  `json:"detail"` // the proof, or the reason

	do      advice.Advice
	aborted bool // a call failed, so another try may get further
}

func (p Part) String() string { return p.Name + ": " + p.Detail }

func unchecked(name, why string, do advice.Advice) Part {
	return Part{Name: name, Verdict: Unchecked, Detail: why, do: do}
}

// Result is the output of a check.
type Result struct {
	ID      string    `json:"id"`
	Taken   time.Time `json:"taken"`
	From    string    `json:"from"`    // store or replica
	Verdict Verdict   `json:"verdict"` // that of the worst part
	Parts   []Part    `json:"parts"`
	Limits  []string  `json:"limits,omitempty"` // what no check of this point covers

	of Target
}

func resultOf(of Target, p store.Point, parts []Part) Result {
	r := Result{ID: p.ID, Taken: p.Taken, From: of.from, Verdict: Passed, Parts: parts, of: of}
	for _, part := range parts {
		if part.Verdict != Passed && r.Verdict != Failed {
			r.Verdict = part.Verdict
		}
	}
	if len(p.Volumes) > 0 {
		r.Limits = append(r.Limits, "the files on the volumes, because a check does not mount them")
	}
	for _, l := range p.LeftOut {
		if !l.Failed {
			r.Limits = append(r.Limits, l.Name()+", which the restore point excludes: "+l.Why)
		}
	}
	return r
}

// Aborted says that a failed call has left the check without a verdict.
func (r Result) Aborted() bool {
	return r.Verdict == Unchecked && slices.ContainsFunc(r.Parts, func(p Part) bool { return p.aborted })
}

// Text says it to a person. Err has the last word on a check that has not passed.
func (r Result) Text() string {
	words := map[Verdict]string{Passed: "proved", Failed: "failed", Unchecked: "not checked"}
	var lines []string
	for _, p := range r.Parts {
		lines = append(lines, words[p.Verdict]+": "+p.String())
	}
	for _, limit := range r.Limits {
		lines = append(lines, "outside the check: "+limit)
	}
	if r.Verdict == Passed {
		lines = append(lines, r.of.Name(r.ID)+" has passed its check")
	}
	return strings.Join(lines, "\n")
}

// explain gives the parts that keep the check from passing, and the first advice of theirs.
func (r Result) explain(say func(Part) string) (why string, do advice.Advice) {
	var reasons []string
	for _, p := range r.Parts {
		if p.Verdict == r.Verdict && p.Verdict != Passed {
			reasons = append(reasons, say(p))
			do = do.Or(p.do)
		}
	}
	const most = 3
	if len(reasons) > most {
		reasons = append(reasons[:most], "and more")
	}
	return strings.Join(reasons, "; "), do
}

// Err is nil unless the check has failed, or lacks a proof.
func (r Result) Err() error {
	why, do := r.explain(Part.String)
	switch r.Verdict {
	case Failed:
		return outcome.Fail(r.of.Name(r.ID)+" has failed its check", why, do.And(r.of.Renew()))
	case Unchecked:
		return outcome.Unproven(outcome.CannotTell(r.of.Name(r.ID)+" could not be verified", why, do))
	default:
		return nil
	}
}
