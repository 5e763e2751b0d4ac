package incluster

import (
	"context"
	"time"

	coordination "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
)

const (
	// These annotations of that Lease have the Summary.
	failureKey = "bastide/failure"
	cureKey    = "bastide/cure"
	runningKey = "bastide/running"

	// slack is what a round may take, together with the move of its pod from a dead node.
	slack = 10 * time.Minute
)

// Logs is the command that shows what the pod did.
var Logs = advice.Kubectl("--namespace", "kube-system", "logs", "deployment/"+estate.MaintainPod)

// Rounds is what the pod has noted in its Lease.
type Rounds struct {
	Installed time.Time // zero if the add-on is missing
	Last      time.Time // the end of the last round that read the estate; zero before the first
	Summary
}

// Summary is that of the last round. Readers see it, so it has no secrets.
type Summary struct {
	Failure string
	Cure    Cure   // of that
	Running string // the work that goes on in the background
}

var leasePath = kube.Leases.In("kube-system").Named(estate.MaintainPod)

// ReadRounds asks Kubernetes.
func ReadRounds(ctx context.Context, connect func() (*kube.Client, error)) (r Rounds, err error) {
	api, err := connect()
	if err != nil {
		return r, err
	}
	defer api.Close()
	var l coordination.Lease
	if err := api.Get(ctx, leasePath, &l); err != nil && !apierrors.IsNotFound(err) {
		return r, err
	}
	r = Rounds{Installed: l.CreationTimestamp.Time,
		Summary: Summary{l.Annotations[failureKey], Cure(l.Annotations[cureKey]), l.Annotations[runningKey]}}
	if at := l.Spec.RenewTime; at != nil {
		r.Last = at.Time
	}
	return r, nil
}

// Late says that two rounds are missing.
func (r Rounds) Late(now time.Time, every time.Duration) bool {
	since := r.Last
	if since.IsZero() {
		since = r.Installed
	}
	return !since.IsZero() && now.After(since.Add(2*every+slack))
}

// NoteRound says how a round has ended. One that could not read the estate does not count as Last.
func NoteRound(ctx context.Context, api *kube.Client, read bool, s Summary) error {
	var change coordination.Lease
	change.Annotations = map[string]string{failureKey: s.Failure, cureKey: string(s.Cure), runningKey: s.Running}
	if read {
		change.Spec.RenewTime = new(metav1.NowMicro())
	}
	return api.PatchAs(ctx, estate.MaintainPod, leasePath, change)
}
