package maintain

import (
	"cmp"
	"slices"

	"bastide/internal/alert"
	"bastide/internal/operation/maintain/round"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/outcome/shell"
)

// alertsOf has an alert for each problem and each piece of news. finish makes a text fit to leave the program: it
// fills in the environment, and masks secrets.
func alertsOf(result round.Result, finish func(string) string) (all []alert.Alert) {
	for _, p := range slices.Concat(result.Problems, result.News) {
		entry := p.Cause.Entry()
		if entry.NoAlert {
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
			a.Subject += " in the cluster"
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
