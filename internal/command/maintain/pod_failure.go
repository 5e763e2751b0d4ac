package maintain

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"bastide/internal/command/maintain/round"
	"bastide/internal/command/status"
	"bastide/internal/incluster"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/objects"
	"bastide/internal/session"
)

// unread returns the reading of an estate that could not be read. The error's own advice is for a person's machine, so
// the pod gives another.
func unread(r *round.Round, err error) status.Reading {
	if r.Pod() == nil {
		return status.Unread(r.Estate.Name, err)
	}

	why, _ := outcome.Explain(err)
	seen := status.Unread(r.Estate.Name, errors.New(why))
	p := &seen.Causes[0]
	switch {
	case lacksRight(err):
		p.Advice = incluster.GrantRights.Advice()
	case api.KeyRejected(err):
		p.Advice = incluster.RenewKey.Advice()
	default:
		p.Advice = advice.Run(advice.Bastide("status", advice.Env), "shows whether the estate or the pod is the cause")
	}
	return seen
}

func lacksRight(err error) bool { return api.Forbidden(err) || errors.Is(err, objects.ErrMissingRight) }

// adviseOnBucket gives the pod its own advice if it may not read the backups, because they work for an admin.
func adviseOnBucket(r *round.Round) {
	for i, p := range r.Seen.Causes {
		if r.Pod() != nil && p.Cause == problem.BackupUnread && errors.Is(p.Err, objects.ErrMissingRight) {
			r.Seen.Causes[i].Advice = incluster.GrantRights.Advice()
		}
	}
}

// summarize says what a round of the pod has left running, and what has failed, with the first known cure.
func summarize(result round.Result) (s incluster.Summary) {
	for _, w := range result.Work {
		if w.State == round.Running {
			s.Running = w.What
		}
	}

	var failures []string
	for _, p := range result.Problems {
		switch {
		case p.Cause == problem.ReadingFailed: // it has its own alert, and the rest of the round has worked
		case p.Cause == problem.AlertUndelivered: // the reason may quote the receiver
			failures = append(failures, p.What)
		case ofPodItself(p.Cause, result.Origins.TaskOf(p)), p.Cause == problem.BackupUnread && len(failures) == 0:
			failures = append(failures, fmt.Sprintf("%.400s", p.Text()))
			s.Cure = cmp.Or(s.Cure, incluster.CureWith(p.Advice))
		}
	}
	s.Failure = strings.Join(failures, ", and ")
	return s
}

// noteRound tells status how the pod's round has ended. If it cannot, status reports the pod as late.
func (k *Keeper) noteRound(ctx context.Context, result round.Result) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()

	connect := func() (*kube.Client, error) { return incluster.LocalAPI(k.Config.Path, session.PodDialer(k.Config)) }
	if result.Err == nil && result.Survey != nil {
		connect = result.Survey.Cluster.Reach.Kubernetes
	}

	cluster, err := connect()
	if err == nil {
		defer cluster.Close()
		s := summarize(result)
		s.Failure = k.Mask(s.Failure)
		err = incluster.NoteRound(ctx, cluster, result.Err == nil, s)
	}
	if err != nil {
		k.Config.Notice("could not note this round for status: " + err.Error())
	}
}
