package node

import (
	"context"
	"errors"
	"os/exec"
	"syscall"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/sim/kube"
)

// show changes the container's state. The kubelet reports it as soon as it reaches the API server.
func (w *podWorker) show(state core.ContainerState) {
	w.mu.Lock()
	w.status.State = state
	w.status.Ready = state.Running != nil
	w.status.Started = new(w.status.Ready)
	w.mu.Unlock()
	w.node.kubelet.syncNow()
}

// ended notes how the process ended, or why it did not start.
func (w *podWorker) ended(err error) {
	const signalled = 128
	last := &core.ContainerStateTerminated{Reason: "Completed", FinishedAt: metav1.Now().Rfc3339Copy()}
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		last.Reason = "Error"
		last.ExitCode = int32(exit.ExitCode())
		if status, ok := exit.Sys().(syscall.WaitStatus); ok && status.Signaled() {
			last.ExitCode = signalled + int32(status.Signal())
		}
		if w.container.TerminationMessagePolicy == core.TerminationMessageFallbackToLogsOnError {
			last.Message = string([]rune(w.log.last(80))) // valid UTF-8, as the API server returns it
		}
	} else if err != nil {
		last.Reason = "StartError"
		last.ExitCode = signalled
		last.Message = err.Error()
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.status.LastTerminationState.Terminated = last
}

// report corrects the pod's status in the API.
func (w *podWorker) report(ctx context.Context, c *kube.Client, p *core.Pod) error {
	w.mu.Lock()
	status := w.status
	w.mu.Unlock()
	want := []core.ContainerStatus{status}
	if isReady(p) == status.Ready && equality.Semantic.DeepEqual(p.Status.ContainerStatuses, want) {
		return nil
	}
	before := p.Status
	w.node.kubelet.markRunning(p)
	if !status.Ready {
		markWaiting(p, podState{})
		if status.LastTerminationState.Terminated == nil {
			p.Status.Phase = before.Phase
		}
	}
	if before.StartTime != nil {
		p.Status.StartTime = before.StartTime
	}
	p.Status.ContainerStatuses = want
	_, err := c.Pods(p.Namespace).UpdateStatus(ctx, p)
	return ignore(err, isNotFound, apierrors.IsConflict)
}
