package maintain

import (
	"context"
	"encoding/json"
	"time"

	"bastide/internal/alert"
	"bastide/internal/command/maintain/round"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
)

// longestOpenDoor is longer than most commands take.
const longestOpenDoor = 3 * time.Hour

// openDoor reports a bastion that should be shut at rest, and has been open for hours. It needs only the reading: the
// maintenance pod is not allowed to change the gateway.
func openDoor(ctx context.Context, r *round.Round) error {
	if r.Estate.Admin.AdmitCaller {
		reportLeftCallers(ctx, r)
		return nil
	}
	if !r.Estate.ShutsDoor() {
		return nil
	}

	since, open := r.Status.Survey.Inventory.DoorOpenSince()
	if !open {
		since = time.Time{}
	}

	since, err := recallDoor(ctx, r, since)
	if err != nil {
		r.Note("could not keep track of how long the bastion is open: " + err.Error())
		r.Unsure()
	}
	if !open || r.Now.Sub(since) <= longestOpenDoor {
		return nil
	}

	r.Report(problem.Problem{Cause: problem.DoorLeftOpen, Subject: "bastion",
		What: "the bastion has been open since " + outcome.Time(since),
		Why:  "a command was killed, or is still running",
		Advice: advice.Sayf("end any door that is not needed; an admin's `%s` then shuts the bastion",
			advice.Bastide("status", advice.Env))})
	return nil
}

// doorRecord covers the consecutive rounds of the maintenance pod that saw the door open. The gateway's own time is
// not enough, because it starts again whenever one command shuts the door and another reopens it.
type doorRecord struct {
	Since time.Time `json:"since,omitzero"`
	Seen  time.Time `json:"seen,omitzero"` // by the last of those rounds
}

const doorRecordName = "door.json"

// recallDoor returns since when the door is open. changed is the gateway's time, or zero if the door is shut. All
// rounds read the record in the bucket, so that they agree. Only the pod writes it, because it never opens the door.
func recallDoor(ctx context.Context, r *round.Round, changed time.Time) (time.Time, error) {
	if len(r.Memories) == 0 {
		return changed, nil
	}
	ctx, cancel := context.WithTimeout(ctx, historyPatience)
	defer cancel()

	bucket := r.Memories[len(r.Memories)-1]
	text, err := bucket.AlertRecord(ctx, doorRecordName)
	if err != nil {
		return changed, err
	}
	var last doorRecord
	_ = json.Unmarshal(text, &last) // a damaged record counts as none

	next := last.after(changed, r.Now)
	if next == last || r.DryRun || r.Origins.Role != alert.InCluster {
		return next.Since, nil
	}
	if text, err = json.Marshal(next); err != nil {
		return next.Since, err
	}
	return next.Since, bucket.KeepAlertRecord(ctx, doorRecordName, append(text, '\n'))
}

// after returns the record with one more round. It starts again if the pod has not looked for hours.
func (d doorRecord) after(changed, now time.Time) doorRecord {
	switch {
	case changed.IsZero():
		return doorRecord{}
	case now.Sub(d.Seen) > longestOpenDoor:
		return doorRecord{Since: changed, Seen: now}
	}
	return doorRecord{Since: d.Since, Seen: now}
}
