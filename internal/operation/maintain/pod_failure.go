package maintain

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"bastide/internal/incluster"
	"bastide/internal/kube"
	"bastide/internal/operation/maintain/round"
	"bastide/internal/operation/status"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/scaleway/api"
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
	switch p := &seen.Causes[0]; {
	case api.Forbidden(err):
		p.Advice = incluster.GrantRights.Advice()
	case api.KeyRejected(err):
		p.Advice = incluster.RenewKey.Advice()
	default:
		p.Advice = advice.Run(advice.Bastide("status", advice.Env), "shows whether the estate or the pod is the cause")
	}
	return seen
}

// describeFailure says what has kept a round of the pod from its work, and returns the first known cure.
func describeFailure(result round.Result) (text string, cure incluster.Cure) {
	var failures []string
	for _, p := range result.Problems {
		switch {
		case p.Cause == problem.AlertUndelivered: // the reason may quote the receiver
			failures = append(failures, p.What)
		case ofPodItself(p.Cause, result.Origins.TaskOf(p)):
			failures = append(failures, fmt.Sprintf("%.400s", p.Text()))
			cure = cmp.Or(cure, incluster.CureWith(p.Advice))
		}
	}
	return strings.Join(failures, ", and "), cure
}

// noteRound tells status how the pod's round has ended. If it cannot, status reports the pod as late.
func (k *Keeper) noteRound(ctx context.Context, result round.Result) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()

	connect := func() (*kube.Client, error) { return session.LocalAPI(k.Config) }
	if result.Err == nil && result.Survey != nil {
		connect = result.Survey.Cluster.Reach.Kubernetes
	}

	cluster, err := connect()
	if err == nil {
		defer cluster.Close()
		failure, cure := describeFailure(result)
		err = incluster.NoteRound(ctx, cluster, result.Err == nil, k.Mask(failure), cure)
	}
	if err != nil {
		k.Config.Notice("could not note this round for status: " + err.Error())
	}
}
