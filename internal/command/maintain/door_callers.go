package maintain

import (
	"context"
	"encoding/json"
	"maps"
	"net/netip"
	"time"

	"bastide/internal/command/maintain/round"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/session"
)

// reportLeftCallers reports the addresses that rounds have found admitted for hours, with admin.admitCaller.
func reportLeftCallers(ctx context.Context, r *round.Round) {
	admitted := r.Status.Survey.Inventory.Admitted
	since, err := recallCallers(ctx, r, admitted)
	if err != nil {
		r.Note("could not keep track of how long addresses are admitted: " + err.Error())
		r.Unsure()
	}

	var left []netip.Prefix
	for _, entry := range admitted {
		if first, known := since[entry]; known && r.Now.Sub(first) > longestOpenDoor {
			left = append(left, entry)
		}
	}
	if len(left) == 0 {
		return
	}

	r.Report(problem.Problem{Cause: problem.DoorLeftOpen, Subject: "callers",
		What:   "the way to the nodes has been open to " + session.JoinAddresses(left) + " for more than three hours",
		Why:    "a command was killed, or is still running",
		Advice: advice.Sayf("end any door that is not needed, then run `%s`", session.SweepCommand())})
}

// firstSeen says which round first found each entry that is admitted now. Scaleway keeps no time for an entry.
type firstSeen map[netip.Prefix]time.Time

const callersRecordName = "callers.json"

// recallCallers brings the record in the bucket up to date, and returns it.
func recallCallers(ctx context.Context, r *round.Round, admitted []netip.Prefix) (firstSeen, error) {
	if len(r.Memories) == 0 {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, historyPatience)
	defer cancel()

	bucket := r.Memories[len(r.Memories)-1]
	text, err := bucket.AlertRecord(ctx, callersRecordName)
	if err != nil {
		return nil, err
	}
	var last firstSeen
	_ = json.Unmarshal(text, &last) // a damaged record counts as none

	next := firstSeen{}
	for _, entry := range admitted {
		next[entry] = r.Now
		if first, known := last[entry]; known {
			next[entry] = first
		}
	}
	if r.DryRun || maps.EqualFunc(next, last, time.Time.Equal) {
		return next, nil
	}

	if text, err = json.Marshal(next); err != nil {
		return next, err
	}
	return next, bucket.KeepAlertRecord(ctx, callersRecordName, append(text, '\n'))
}
