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
	lease = "/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/" + estate.MaintainPod
	// failureKey is the annotation of that Lease with Rounds.Failure.
	failureKey = "bastide/failure"

	// slack is what a round may take, together with the move of its pod from a dead node.
	slack = 10 * time.Minute
	// longestWork is what a round may take that changes something, such as one that copies a point.
	longestWork = 6 * time.Hour
)

// Logs is the command that shows what the pod did.
var Logs = advice.Kubectl("--namespace", "kube-system", "logs", "deployment/"+estate.MaintainPod)

// GrantRights is the advice for a pod whose API key is older than a product or a task of the file.
var GrantRights = advice.Run(advice.Bastide("iam", advice.Env, estate.MaintainName, advice.Pipe, "sh"),
	"gives the pod's API key its rights")

// Rounds is what the pod has noted in its Lease.
type Rounds struct {
	Installed time.Time // zero if the add-on is missing
	Last      time.Time // the end of the last round that read the estate; zero before the first
	Working   time.Time // when a round last began to change something
	Failure   string    // what failed in the last round; readers see it, so it only names tasks and receivers
}

// ReadRounds asks Kubernetes.
func ReadRounds(ctx context.Context, connect func() (*kube.Client, error)) (r Rounds, err error) {
	api, err := connect()
	if err != nil {
		return r, err
	}
	defer api.Close()
	var l coordination.Lease
	if err := api.Get(ctx, lease, &l); err != nil && !apierrors.IsNotFound(err) {
		return r, err
	}
	r = Rounds{Installed: l.CreationTimestamp.Time, Failure: l.Annotations[failureKey]}
	if at := l.Spec.RenewTime; at != nil {
		r.Last = at.Time
	}
	if at := l.Spec.AcquireTime; at != nil {
		r.Working = at.Time
	}
	return r, nil
}

// Late says that two rounds are missing. A round that began its work in time may take long. A pod that is killed in
// each round gains nothing by that, because its next beginning is not in time.
func (r Rounds) Late(now time.Time, every time.Duration) bool {
	since := r.Last
	if since.IsZero() {
		since = r.Installed
	}
	due := since.Add(2*every + slack)
	if r.Working.After(since) && r.Working.Before(due) {
		due = r.Working.Add(longestWork)
	}
	return !since.IsZero() && now.After(due)
}

// NoteWork says that a round begins to change something.
func NoteWork(ctx context.Context, connect func() (*kube.Client, error)) error {
	return patch(ctx, connect, coordination.Lease{Spec: coordination.LeaseSpec{AcquireTime: new(metav1.NowMicro())}})
}

// NoteRound says that a round has ended.
func NoteRound(ctx context.Context, connect func() (*kube.Client, error), failure string) error {
	return patch(ctx, connect, coordination.Lease{
		ObjectMeta: metav1.ObjectMeta{Annotations: map[string]string{failureKey: failure}},
		Spec:       coordination.LeaseSpec{RenewTime: new(metav1.NowMicro())}})
}

func patch(ctx context.Context, connect func() (*kube.Client, error), change coordination.Lease) error {
	api, err := connect()
	if err != nil {
		return err
	}
	defer api.Close()
	return api.PatchAs(ctx, estate.MaintainPod, lease, change)
}
