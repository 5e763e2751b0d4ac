package maintain

import (
	"cmp"
	"slices"

	"bastide/internal/alert"
	"bastide/internal/operation/maintain/round"
	"bastide/internal/talos/diagnosis"
	"bastide/internal/ui"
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
)

// A cause that is in neither list is a warning.
var (
	critical = []string{
		"estate-gone", causeNoAccess, causeWrongCluster, "api-down", causeExpired, "host-unserved", "load-balancer-deleted", "volume-deleted",
		string(diagnosis.Divided), string(diagnosis.Corrupt), string(diagnosis.Full), string(diagnosis.NodesDown), string(diagnosis.NodesSilent),
		string(diagnosis.NoLeader), string(diagnosis.QuorumLost), string(diagnosis.DisksLocked), string(diagnosis.Interrupted), string(diagnosis.DataLost),
	}
	harmless = []string{"differs-from-file", "leftover"}
)

// alertsOf has an alert for each problem and each piece of news.
func alertsOf(result round.Result, mask func(string) string) (all []alert.Alert) {
	for i, p := range slices.Concat(result.Problems, result.News) {
		if p.Cause == causeUnsteady {
			continue
		}
		a := alert.Alert{Identity: alert.Identity{Name: p.Cause, Subject: mask(p.Subject), Severity: alert.Warning},
			Cause: p.Cause, Summary: mask(p.Text), Advice: mask(p.Advice), Command: mask(p.Command), Task: result.Origins.Tasks[p.Cause]}
		switch {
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

// sees says whether a round would have found an open alert again.
func sees(result round.Result, open alert.Alert) bool {
	has := func(cause string) bool {
		return slices.ContainsFunc(result.Problems, func(p ui.Problem) bool { return p.Cause == cause })
	}
	cause := cmp.Or(open.Cause, open.Name)
	switch cause {
	case causeFileBroken:
		return true
	case causeUnread:
		return !has(causeFileBroken)
	case causeNoAccess, causeWrongCluster:
		return result.Err == nil
	case round.CauseTaskFailed:
		return result.SawAll && !has(causeUnsteady)
	}
	return result.SawAll && !has(causeUnsteady) && !slices.Contains(result.Origins.Unsure, open.Task) && !slices.Contains(result.Origins.Unchecked, cause)
}
