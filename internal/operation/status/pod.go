package status

import (
	"time"

	"bastide/internal/incluster"
	"bastide/internal/outcome/problem"
	"bastide/internal/ui"
)

const subjectPod = "maintain in the cluster"

func (st *Status) takeRounds(rounds incluster.Rounds, unread error) {
	if unread != nil {
		st.Unchecked = append(st.Unchecked, problem.PodLate, problem.PodFailing)
		st.Pending = append(st.Pending, "could not check "+subjectPod+": "+oneLine(unread.Error()))
	}
	st.Rounds = rounds
}

// pod shows the last round of maintain in the cluster. A missing add-on is the problem of its step.
func (j *judge) pod(now time.Time) {
	r := j.Rounds
	if r.Installed.IsZero() {
		return
	}
	m := j.Survey.Estate.Maintenance
	shown := &ui.Maintain{Text: "no round yet", Late: r.Late(now, m.Pod.Period())}
	if !r.Last.IsZero() {
		shown.LastRound = new(r.Last.UTC())
		shown.Text = "the last round ended " + ui.Age(r.Last) + " ago"
	}
	switch {
	case shown.Late:
		j.add(newFinding(rankRest, problem.PodLate, subjectPod, subjectPod+" is late: "+shown.Text).
			run(incluster.Logs, "shows why"), j.stopped)
	case r.Failure != "":
		j.add(newFinding(rankRest, problem.PodFailing, subjectPod,
			"in the last round of "+subjectPod+", "+oneLine(r.Failure)).run(incluster.Logs, "shows why"), j.stopped)
	}
	if !m.Alerts.Any() {
		shown.Text += "; it has no receiver for alerts"
	}
	j.out.Maintain = shown
}
