package maintain

import (
	"slices"

	"bastide/internal/alert"
	"bastide/internal/operation/maintain/round"
	"bastide/internal/talos/diagnosis"
)

// Names of alerts are in users' routes and silences, so they never change. Each is its cause, except this one: a
// worker that dies, is rebooted and is replaced goes through all of these causes, and has one problem.
const nameNodeDown = "node-down"

var ofNodeDown = []string{"node-gone", "node-off", "node-silent", "node-unfinished", "node-not-ready"}

// Causes of status that are treated in their own way.
const (
	causeUnread       = "status-unread"
	causeNoAccess     = "no-access"
	causeWrongCluster = "wrong-cluster"
	causeExpired      = "expired"
	causeUnsteady     = "readings-differ" // something changed during the round, and the next one sees what
	causeDiffers      = "differs-from-file"
)

// A cause that is in neither list is a warning.
var (
	critical = []string{
		"estate-gone", causeNoAccess, causeWrongCluster, "api-down", causeExpired, "host-unserved", "load-balancer-deleted", "volume-deleted",
		string(diagnosis.Divided), string(diagnosis.Corrupt), string(diagnosis.Full), string(diagnosis.NodesDown), string(diagnosis.NodesSilent),
		string(diagnosis.NoLeader), string(diagnosis.QuorumLost), string(diagnosis.DisksLocked), string(diagnosis.Interrupted), string(diagnosis.DataLost),
	}
	harmless = []string{causeDiffers, "leftover"}
)

// alertsOf has an alert for each problem and each piece of news.
func alertsOf(result round.Result, mask func(string) string) (all []alert.Alert) {
	for i, p := range slices.Concat(result.Problems, result.News) {
		if p.Cause == causeUnsteady {
			continue
		}
		a := alert.Alert{Identity: alert.Identity{Name: p.Cause, Subject: mask(p.Subject), Severity: alert.Warning},
			Cause: p.Cause, Summary: mask(p.Text), Advice: mask(p.Advice), Command: mask(p.Command),
			Task: result.Origins.TaskOf(p), Role: roleToEnd(result, p)}
		switch {
		case slices.Contains(result.Origins.Guards, p.Subject) && p.Cause == causeDiffers:
			a.Severity = alert.Warning
		case i >= len(result.Problems) || slices.Contains(harmless, p.Cause):
			a.Severity = alert.Info
		case slices.Contains(critical, p.Cause):
			a.Severity = alert.Critical
		case slices.Contains(ofNodeDown, p.Cause):
			a.Name = nameNodeDown
		}
		for _, c := range p.Consequences {
			a.Hides = append(a.Hides, mask(c.Subject))
		}
		all = append(all, a)
	}
	return all
}
