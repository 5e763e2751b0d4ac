package round

import (
	"bastide/internal/alert"
	"bastide/internal/outcome/problem"
)

// Origins say who found what, and what the round could not look at, so that it ends only the alerts that it could
// have found again.
type Origins struct {
	Role    alert.Role // of the round's user
	Rights  Rights     // likewise
	HasPod  bool       // the file has maintenance.inCluster
	Unsure  []string   // tasks that may have missed a problem or news
	Untried []string   // tasks that left their work, so they could not fail
	Recent  []string   // subjects of failed readings that have not lasted long enough for an alert
	Guards  []string   // steps that restrict access, and differ from the file

	tasks map[finding]string
}

// finding identifies a problem, whatever its sentences say.
type finding struct {
	cause   problem.Cause
	subject string
}

func (o *Origins) add(p problem.Problem, task string) {
	if o.tasks == nil {
		o.tasks = map[finding]string{}
	}
	o.tasks[finding{p.Cause, p.Subject}] = task
}

// TaskOf is empty for a problem of the reading.
func (o *Origins) TaskOf(p problem.Problem) string { return o.tasks[finding{p.Cause, p.Subject}] }

// Unsure says that the task could not check everything. A task that fails need not call it.
func (r *Round) Unsure() { r.Origins.Unsure = append(r.Origins.Unsure, r.Task) }
