package maintain

import (
	"cmp"
	"slices"
	"strings"

	"bastide/internal/alert"
	"bastide/internal/command/maintain/round"
	"bastide/internal/outcome/problem"
	"bastide/internal/ui"
)

// seenByAll are the causes that every role judges from the same facts, or knows that it has not measured.
var seenByAll = []problem.Cause{
	problem.EstateGone, problem.APIDown, problem.BackupLate, problem.HostUnserved, problem.LoadBalancerDeleted,
	problem.VolumeDeleted, problem.SnapshotDeleted, problem.LockHeld, problem.SnapshotBad, problem.SnapshotUnchecked,
	problem.PointLate, problem.PointPartial, problem.PointBroken, problem.BackupCheckFailed, problem.BackupCheckLate,
	problem.ClaimLost, problem.DatabaseLost, problem.GitOpsStopped, problem.ApplicationStuck,
	problem.ApplicationDegraded, problem.ApplicationsPaused, problem.GrowthDue, problem.ClaimFull, problem.ClaimInodes,
	problem.ClaimTerminating, problem.PathOpen, problem.VolumeStuck, problem.ControllerFailing,
	problem.NodeOutOfService, problem.WorkloadUnplaced, problem.DoorLeftOpen,
}

// roleToEnd is the role that a later round needs to tell that a problem has ended. That is the role of the round that
// found it, unless everybody can see it.
func roleToEnd(result round.Result, p problem.Problem) alert.Role {
	if slices.Contains(seenByAll, p.Cause) || result.Origins.TaskOf(p) == "releases" {
		return ""
	}
	// Without Talos's API, a round sees a node as Scaleway and Kubernetes do.
	plainlyDown := slices.ContainsFunc(result.Status.Nodes, func(n ui.NodeItem) bool {
		return n.Name == p.Subject && (n.Kube == "NotReady" || n.Kube == "absent")
	})
	ofNode := p.Cause.Entry().AlertName == problem.NodeDownAlert
	if ofNode && (plainlyDown || p.Cause == problem.NodeGone || p.Cause == problem.NodeOff) {
		return ""
	}
	return result.Origins.Role
}

// ofOwnAccess are the causes that say that a round could not look, for example because of its own keys or checkout.
var ofOwnAccess = []problem.Cause{problem.FileBroken, problem.StatusUnread, problem.NoAccess, problem.WrongCluster,
	problem.ProductUnread, problem.ReadingFailed}

// causeOf is problem.None for an open alert whose cause this version does not know.
func causeOf(open alert.Alert) problem.Cause {
	cause, _ := problem.Named(cmp.Or(open.Cause, open.Name))
	return cause
}

// roleSees says whether the role of a round can judge an open alert.
func roleSees(result round.Result, open alert.Alert) bool {
	cause := causeOf(open)
	role := result.Origins.Role
	readers := open.Role == alert.Reader || open.Role == alert.TalosReader
	switch {
	case role == alert.InCluster:
		return open.Role == "" || open.Role == role || podSees(result, open)
	case open.Role == alert.InCluster && ofPodItself(cause, open.Task):
		return role == alert.Admin && result.Read && !result.Origins.HasPod
	case readers && slices.Contains(ofOwnAccess, cause): // a round that cannot read does not learn which of the two it is
		return role == alert.Reader || role == alert.TalosReader
	case readers && role == alert.Admin && (cause == problem.ExpiresSoon || cause == problem.Expired):
		// It may be the reader's own API key or kubeconfig, of which an admin knows nothing.
		return listsExpiry(result, open)
	}
	return role.Covers(open.Role)
}

func listsExpiry(result round.Result, open alert.Alert) bool {
	return slices.ContainsFunc(result.Status.Expiries, func(e ui.Expiry) bool { return e.What == open.Subject })
}

// sees reports whether a round would have found the problem of an open alert, if it were still there. Only such a
// round may end the alert.
func sees(result round.Result, open alert.Alert) bool {
	has := func(causes ...problem.Cause) bool {
		return slices.ContainsFunc(result.Problems, func(p problem.Problem) bool { return slices.Contains(causes, p.Cause) })
	}
	if result.Skipped || !roleSees(result, open) {
		return false
	}
	origins := result.Origins
	cause := causeOf(open)
	hidden := result.Status.Gaps.Hide(cause, open.Subject)
	switch cause {
	case problem.FileBroken:
		return true
	case problem.StatusUnread, problem.PodOutdated:
		return !has(problem.FileBroken)
	case problem.NoAccess, problem.WrongCluster:
		return result.Err == nil
	case problem.LockHeld: // it needs only the bucket
		return result.Read && !hidden
	case problem.CopyLate: // its task lists the copies itself if the status could not
		hidden = result.Status.Gaps.HideAll(cause)
	case problem.ReadingFailed: // after a restart, a lasting failure seems recent
		subject := strings.TrimSuffix(open.Subject, inCluster)
		hidden = slices.Contains(origins.Recent, subject) || result.Status.Gaps.Hide(cause, subject)
	case problem.RepairRebootFailed: // an admin's round may know another reason why the node is not replaced
		if open.Role == alert.InCluster && has(problem.RepairObstacle, problem.RepairFileDiffers) {
			return false
		}
	case problem.TaskFailed:
		if slices.Contains(origins.Untried, open.Task) {
			return false
		}
	case problem.CheckFailed: // a node that is down is not checked
		silent := func(n ui.NodeItem) bool { return n.Talos == "" && strings.HasPrefix(open.Subject, n.Name+": ") }
		if origins.Role != alert.Reader && slices.ContainsFunc(result.Status.Nodes, silent) {
			return false
		}
	}
	return result.SawAll && !has(problem.ReadingsDiffer) && !slices.Contains(origins.Unsure, open.Task) && !hidden
}
