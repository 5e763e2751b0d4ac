package maintain

import (
	"cmp"
	"slices"

	"bastide/internal/alert"
	"bastide/internal/command/maintain/round"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/outcome/shell"
)

// inCluster ends the subject of an alert that is about the pod itself.
const inCluster = " in the cluster"

// failedReadings returns the subjects of the problems that say that a check could not run.
func failedReadings(all []problem.Problem) (subjects []string) {
	for _, p := range all {
		if p.Cause == problem.ReadingFailed {
			subjects = append(subjects, p.Subject)
		}
	}
	return subjects
}

// markRecent holds back the alert of a failed reading until the next round fails at it too. A single round has no next
// one, so it alerts at once.
func (k *Keeper) markRecent(result *round.Result) {
	failed := failedReadings(result.Problems)
	for _, subject := range failed {
		if k.Every > 0 && !slices.Contains(k.failed, subject) {
			result.Origins.Recent = append(result.Origins.Recent, subject)
		}
	}

	if result.Read {
		k.failed = failed
	}
}

// alertsOf has an alert for each problem and each piece of news. finish makes a text fit to leave the program: it
// fills in the environment, and masks secrets.
func alertsOf(result round.Result, finish func(string) string) (all []alert.Alert) {
	for _, p := range slices.Concat(result.Problems, result.News) {
		entry := p.Cause.Entry()
		if entry.NoAlert || slices.Contains(result.Origins.Recent, p.Subject) {
			continue
		}
		a := alert.Alert{
			Identity: alert.Identity{Name: cmp.Or(entry.AlertName, entry.Name), Subject: finish(p.Subject),
				Severity: p.Severity()},
			Cause:   entry.Name,
			Summary: finish(p.Text()),
			Advice:  finish(p.Advice.Text),
			Command: finish(p.Advice.Command.String()),
			Task:    result.Origins.TaskOf(p),
			Role:    roleToEnd(result, p),
		}
		if a.Role == alert.InCluster && ofPodItself(p.Cause, a.Task) {
			a.Subject += inCluster
		}
		if a.Role == alert.InCluster && p.Cause == problem.StatusUnread {
			a.Summary = "maintain in the cluster: " + a.Summary
		}
		lostGuard := p.Cause == problem.DiffersFromFile && slices.Contains(result.Origins.Guards, p.Subject)
		if lostGuard && a.Severity == problem.Info {
			a.Severity = problem.Warning
		}
		for _, c := range p.Consequences {
			a.Hides = append(a.Hides, finish(c.Subject))
		}
		all = append(all, a)
	}
	return all
}

// finish makes a text fit for an alert.
func (k *Keeper) finish(text string) string {
	return k.Mask(advice.Fill(text, shell.Path(cmp.Or(k.opened, &k.Config).Path)))
}
