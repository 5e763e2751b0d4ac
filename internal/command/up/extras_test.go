package up

import (
	"testing"

	"github.com/minio/minio-go/v7"

	"bastide/internal/operation"
	"bastide/internal/plan"
	"bastide/internal/session"
	"bastide/internal/vault"
)

type unshown struct{ operation.Target }

func (unshown) Show(*operation.Survey) {}

func TestAnApprovalCoversNoExtraChangeThatAppearsLater(t *testing.T) {
	with := func(key string) *operation.Survey {
		return &operation.Survey{Locked: true, Planned: plan.Plan{Extras: []plan.Extra{{Key: key, Question: "Do it?"}}}}
	}
	c := &operation.Converger{Target: unshown{}}
	check := c.Approval(with("approved").Planned.ID())

	for _, key := range []string{"approved", "", "approved", "new"} {
		if _, err := check(t.Context(), with(key)); (err != nil) != (key == "new") {
			t.Errorf("the change %q gets the error %v", key, err)
		}
	}
}

func TestAnUnreadRecordOfRestoresIsNoted(t *testing.T) {
	for _, c := range []struct {
		onlyPlans, reader bool
		code              string
		notes             int
	}{{true, true, "AccessDenied", 0}, {true, false, "AccessDenied", 1}, {true, true, "InternalError", 1}, {false, true, "AccessDenied", 1}} {
		v := &operation.Survey{Survey: &session.Survey{}}
		if c.reader {
			v.Reader = &vault.Credentials{}
		}

		planner{onlyPlans: c.onlyPlans}.noteUnreadRestores(v, minio.ErrorResponse{Code: c.code})
		if len(v.Planned.Pending) != c.notes || len(v.Live.Pending) != c.notes {
			t.Errorf("%+v: the plan says %q, and the result %q", c, v.Planned.Pending, v.Live.Pending)
		}
	}
}
