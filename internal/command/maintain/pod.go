package maintain

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"bastide/internal/alert"
	"bastide/internal/command/maintain/round"
	"bastide/internal/incluster"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/session"
	"bastide/internal/session/podsetup"
	"bastide/internal/talos/reach"
	"bastide/internal/vault"
)

// podRights are those of a pod with today's settings.
func podRights(s *session.Session) round.Rights {
	rights := round.Defragment | round.Reboot | round.MarkVolumes
	if !s.Pod().Rekeying { // otherwise nodes may have a newer key, and their snapshots would seem bad
		rights |= round.BackUp
	}
	if s.Estate.Maintenance.Pod.ReplicaKey != nil {
		rights |= round.Copy
	}
	return rights
}

// forSettings is how long the kubelet may take to give the pod its new Secret.
const forSettings = 5 * time.Minute

// skippedRound is the result of a pod that would misread the estate now. It is nil for any other round.
func skippedRound(ctx context.Context, r *round.Round) *round.Result {
	if r.Pod() == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, replicaPatience)
	defer cancel()
	result := &round.Result{Estate: r.Estate.Name, At: time.Now(), Origins: round.Origins{Role: alert.InCluster},
		Skipped: true}
	record, err := r.CheckPod(ctx) // without the bucket it checks, and gets no lock
	lock := readLock(ctx, r).held
	busy := lock != nil && !lock.InCluster && lock.Since(lock.Acquired) < time.Hour
	switch outdated := errors.Is(err, session.ErrOutdated); {
	case outdated && (busy || (record.Settings != "" && record.Age < forSettings)):
		r.Note("this round is skipped, because new settings are on their way")
	case outdated:
		result.Err = err
		result.Problems = []problem.Problem{{Cause: problem.PodOutdated, Subject: "maintain",
			What: "maintain in the cluster checks and changes nothing", Why: err.Error(),
			Advice: incluster.Apply.Advice()}}
	case busy && (r.Pod().Stage != vault.Settled || takesDown(lock.Command)):
		r.Note("this round is skipped during " + lock.Command)
	default:
		return nil
	}
	result.Work = r.Work
	return result
}

// takesDown says whether a command stops nodes or applications on purpose.
func takesDown(command string) bool {
	return strings.HasPrefix(command, "bastide destroy ") || strings.HasPrefix(command, "bastide restore ")
}

// followsFromNextFile says that a problem may come from a file that another run applies, and that the pod lacks.
func followsFromNextFile(r *round.Round, p problem.Problem) bool {
	return r.Pod() != nil && slices.Contains(r.Excuse.Steps, podsetup.Step) &&
		(p.Cause.Entry().Topic == problem.OfFile || p.Cause == problem.CheckFailed || p.Cause == problem.HostUnserved)
}

// doubtOwnNode replaces the advice of a pod that reaches only one of several nodes. The others may be working without
// it, and their reboot would then cost the quorum.
func doubtOwnNode(r *round.Round) {
	answering := 0
	for _, n := range r.Status.Nodes {
		if n.State == reach.Ours {
			answering++
		}
	}
	if r.Pod() == nil || answering > 1 || r.Estate.ControlPlane.Count == 1 {
		return
	}

	for i := range r.Seen.Causes {
		r.Seen.Causes[i].Advice = advice.Sayf("the pod reaches no other node, so its own node may be cut off; "+
			"run `%s` before you reboot anything", advice.Bastide("status", advice.Env))
	}
}

// ofPodItself says whether a problem that the pod finds is about its own keys, file or program. No other round can tell
// that such a problem has ended, and it has a subject of its own.
func ofPodItself(cause problem.Cause, task string) bool {
	return slices.Contains(ofOwnAccess, cause) || cause == problem.PodOutdated || cause == problem.TaskStalled ||
		(cause == problem.TaskFailed && task != "upgrade")
}

// podSees says whether the pod can judge an alert that only another role has found. It compares neither machine
// configurations nor the objects of add-ons, and knows nothing of people.
func podSees(result round.Result, open alert.Alert) bool {
	cause := causeOf(open)
	switch cause {
	case problem.PodLate:
		return true
	case problem.CheckFailed, problem.RepairObstacle, problem.RepairFileDiffers:
		return false
	case problem.Expired, problem.ExpiresSoon:
		return listsExpiry(result, open)
	case problem.ReplicaBehind, problem.CopyLate:
		return result.Origins.Rights&round.Copy != 0
	}
	return slices.Contains([]problem.Topic{problem.OfEtcd, problem.OfQuorum, problem.OfNodes, problem.OfWorkloads,
		problem.OfArgoCD, problem.OfSnapshots, problem.OfRepairs}, cause.Entry().Topic)
}
