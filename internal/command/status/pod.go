package status

import (
	"slices"
	"strings"
	"time"

	"bastide/internal/incluster"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
	"bastide/internal/ui"
)

const subjectPod = "maintain in the cluster"

// watchesPod reports whether there should be a maintenance pod, and this is not that pod.
func watchesPod(v *session.Survey) bool { return v.Estate.Maintenance.InCluster && !v.Reader.OfPod() }

func (st *Status) takeRounds(rounds incluster.Rounds) {
	st.Rounds = rounds
	if watchesPod(st.Survey) && rounds.Installed.IsZero() {
		st.Pending = append(st.Pending, advice.Sayf("%s is not installed, "+
			"so it takes no restore points and sends no alerts until you run `%s`", subjectPod, advice.Up()).Text)
	}
}

// pod reports the last round of the maintenance pod. If the add-on is missing, its step reports that.
func (j *judge) pod(now time.Time) {
	r := j.Rounds
	if r.Installed.IsZero() {
		return
	}

	m := j.Survey.Estate.Maintenance
	shown := &ui.Maintain{Text: "it has not completed a run yet", Late: r.Late(now, m.Pod.Period())}
	if !r.Last.IsZero() {
		shown.LastRound = new(r.Last.UTC())
		shown.Text = "it last ran " + ui.AgeInSentence(r.Last) + " ago"
	}

	switch {
	case shown.Late:
		late := newFinding(rankRest, problem.PodLate, subjectPod, subjectPod+" is late: "+shown.Text)
		late.Why = r.Failure
		j.add(late.advise(r.Cure.Advice()), j.stopped)
	case r.Failure != "":
		j.add(newFinding(rankRest, problem.PodFailing, subjectPod, "in the last round of "+subjectPod+", "+r.Failure).
			advise(r.Cure.Advice().And(advice.Say("this problem clears when the next attempt succeeds"))), j.stopped)
	}

	if !m.Alerts.Any() {
		shown.Text += ". It sends no alerts until you set maintenance.alerts in the file"
	}
	if r.Running != "" && !shown.Late {
		shown.Text += "; running: " + oneLine(r.Running)
	}

	j.out.Maintain = shown
}

// podFile turns a step that only gives the maintenance pod a newer file into a note. Each change of the file causes
// that step, and the pod keeps working until it is applied.
func (j *judge) podFile() {
	j.actions = slices.DeleteFunc(j.actions, func(a plan.Action) bool {
		live := j.Survey.Live.Steps[a.Step.ID]
		if !blueprint.IsMaintainPod(a.Step) || !live.Settled || !a.OnlyPassesOnFile() {
			return false
		}

		j.out.Pending = append(j.out.Pending,
			advice.Sayf("%s uses a different version of the file until you run `%s`", subjectPod, advice.Up()).Text)
		return true
	})
}

// noteUncheckedPod takes the checks of the maintenance pod that the survey could not run.
func (st *Status) noteUncheckedPod() {
	for _, gap := range st.Survey.Installer.Gaps() {
		st.Gaps = append(st.Gaps, gap)
		st.Survey.Live.Pending = slices.DeleteFunc(st.Survey.Live.Pending, func(line string) bool {
			return strings.Contains(line, gap.Name) // its problem says so
		})
	}
}
