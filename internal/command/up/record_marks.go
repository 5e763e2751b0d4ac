package up

import (
	"context"

	"bastide/internal/operation"
	"bastide/internal/plan"
	"bastide/internal/scaleway"
	"bastide/internal/session"
)

// markRecords makes the plan write the estate's place into DNS records that lack it. That changes no DNS answer, so it
// needs no confirmation prompt, and a failure does not stop the run.
func markRecords(s *session.Session, v *operation.Survey) {
	if s == nil {
		return
	}

	marks := scaleway.RecordMarks{Cloud: v.Cloud}
	lacking := marks.Lacking(v.Inventory)
	if len(lacking) == 0 {
		return
	}

	write := func(ctx context.Context) error {
		if err := marks.Write(ctx, lacking); err != nil {
			s.Notice("warning: " + err.Error())
		}
		return ctx.Err()
	}

	v.AddExtras(operation.BeforeSteps(write),
		plan.Extra{Text: "up marks the estate's DNS records as its own, which changes no DNS answer"})
}
