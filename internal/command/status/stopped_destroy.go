package status

import (
	"context"
	"slices"
	"strings"

	"bastide/internal/command/history"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/session"
)

// recentRuns is how many journals are searched for the last command that built or deleted the estate.
const recentRuns = 5

// noteStoppedDestroy names an interrupted destroy that has cut the cluster off. A cluster that answers has its own
// record.
func (st *Status) noteStoppedDestroy(ctx context.Context, s *session.Session) {
	v := st.Survey
	if s.Pod() != nil || !v.Inventory.HasServers() || (reachable(v) && v.Etcd.Works()) {
		return
	}

	runs, _ := history.Read(ctx, s, history.Query{Max: recentRuns}) // the problems are reported without their cause too
	if line := describeStoppedDestroy(runs); line != "" {
		st.Pending = append(st.Pending, line)
	}
}

// describeStoppedDestroy returns a line if the newest of these runs that built or deleted the estate is a destroy that
// did not finish.
func describeStoppedDestroy(runs []history.Run) string {
	is := func(r history.Run, verb string) bool { return strings.HasPrefix(r.Command, "bastide "+verb+" ") }
	i := slices.IndexFunc(runs, func(r history.Run) bool { return is(r, "destroy") || is(r, "up") || is(r, "restore") })
	if i < 0 || !is(runs[i], "destroy") || runs[i].Result == history.Done || runs[i].Result == history.Running {
		return ""
	}

	var deleted []string
	for _, step := range runs[i].Steps {
		if step.Result == "finished" {
			deleted = append(deleted, step.ID)
		}
	}

	what := "a destroy of " + outcome.Time(runs[i].Began) + " did not finish"
	if len(deleted) > 0 { // the journal of a killed run lacks its last steps
		what += ", and had done at least " + strings.Join(deleted, ", ")
	}
	return advice.Sayf("%s; when the cluster works again, `%s` names the Services that it deleted", what, advice.Up()).Text
}
