package status

import (
	"errors"
	"testing"

	"bastide/internal/addons"
	"bastide/internal/backup/loss/lossreport"
	"bastide/internal/outcome/problem"
)

func TestUnreadBackupsEndNoAlertAndDeleteNoClaim(t *testing.T) {
	st := Status{Deleted: []problem.Problem{deletedVolume(addons.Use{Namespace: "shop", Claim: "data"}, "id").Problem}}
	st.takeLost(lossreport.Report{Unread: errors.New("no answer")})
	if !st.Gaps.HideAll(problem.ClaimLost) || !st.Gaps.HideAll(problem.DatabaseLost) || len(st.Gaps.Failures()) != 1 {
		t.Error(st.Gaps, st.Pending)
	}
	if do := st.Deleted[0].Advice; !do.Command.Is("bastide", "status") {
		t.Error(do)
	}
}
