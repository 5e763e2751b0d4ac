package check

import (
	"time"

	"bastide/internal/store"
)

// remember adds a result to the record. The verdict on an older point does not end the failure of a newer one.
func remember(record store.Checks, r Result, now time.Time) store.Checks {
	if r.Aborted() {
		record.Aborted = now
		return record
	}
	// The record is not encrypted, and a detail can name tables.
	why, _ := r.explain(func(p Part) string { return p.Name })
	record.Aborted = time.Time{}
	record.Last = store.Check{Point: r.ID, Taken: r.Taken, At: now, Why: why}
	if r.Verdict == Passed {
		record.Passed = record.Last
	}
	switch {
	case r.Taken.Before(record.Failed.Taken):
	case r.Verdict == Passed:
		record.Failed = store.Check{}
	case r.Verdict == Failed:
		record.Failed = record.Last
	}
	return record
}

// Due says that the schedule asks for a check of the newest point. Until a check passes, each new point gets one.
func Due(record store.Checks, newest store.Point, now time.Time, every time.Duration) bool {
	if every == 0 || newest.ID == "" {
		return false
	}
	doubt := record.Last.Why != "" || record.Failed.Point != ""
	untried := newest.Taken.After(record.Last.Taken) && newest.Taken.After(record.Failed.Taken)
	const margin = 30 * time.Minute // so that a daily cron job does not miss its day by the length of the check
	return (doubt && untried) || now.Sub(record.Last.At) >= every-margin
}

// pause keeps a lasting fault from loading every dump, and downloading a whole copy, in each round.
const pause = 6 * time.Hour

// Paused says that a scheduled check waits, because the last one ended without a verdict.
func Paused(record store.Checks, now time.Time) bool { return now.Sub(record.Aborted) < pause }
