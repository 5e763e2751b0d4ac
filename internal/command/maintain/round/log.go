package round

import (
	"slices"
	"time"

	"bastide/internal/command/status"
	"bastide/internal/outcome/problem"
)

// Log follows the rounds of a long run.
type Log struct {
	Watch   status.Watch
	Success time.Time // of the last round that read the estate, and in which no task failed

	last Result
}

// Next returns a line for each change that a round made, and for all else that is new since the round before.
func (l *Log) Next(r Result) (lines []string) {
	for _, w := range r.Work {
		if w.State == Done || w.State == Failed || !slices.Contains(l.last.Work, w) {
			lines = append(lines, w.String())
		}
	}
	for _, p := range r.News {
		if !slices.ContainsFunc(l.last.News, func(known problem.Problem) bool { return known.Text() == p.Text() }) {
			lines = append(lines, "news: "+p.String())
		}
	}
	seen := status.Reading{Status: r.Status, Partial: !r.SawAll}
	seen.Causes = r.Problems
	seen.Healthy = len(r.Problems) == 0 && r.SawAll
	if r.Read {
		seen.At = r.At
	}
	if r.Err == nil && !slices.ContainsFunc(r.Problems, func(p problem.Problem) bool {
		return p.Cause == problem.TaskFailed
	}) {
		l.Success = r.At
	}
	if r.Read { // otherwise no task has run
		l.last = r
	} else if r.Skipped {
		l.last.Work = r.Work
	}
	return append(lines, l.Watch.Next(seen)...)
}
