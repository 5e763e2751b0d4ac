package maintain

import (
	"context"
	"time"

	"bastide/internal/operation/maintain/round"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
)

// longestOpenDoor is longer than most commands take.
const longestOpenDoor = 3 * time.Hour

// openDoor reports a bastion that should be shut at rest, and has been open for hours. It needs only the reading: the
// maintenance pod is not allowed to change the gateway.
func openDoor(_ context.Context, r *round.Round) error {
	if !r.Estate.ShutsDoor() {
		return nil
	}

	since, open := r.Status.Survey.Inventory.DoorOpenSince()
	if !open || r.Now.Sub(since) <= longestOpenDoor {
		return nil
	}

	r.Report(problem.Problem{Cause: problem.DoorLeftOpen, Subject: "bastion",
		What: "the bastion has been open since " + since.UTC().Format("2006-01-02 15:04 MST"),
		Why:  "a command was killed, or is still running",
		Advice: advice.Sayf("end any door that is not needed; an admin's `%s` then shuts the bastion",
			advice.Bastide("status", advice.Env))})
	return nil
}
