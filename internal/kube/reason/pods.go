package reason

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	core "k8s.io/api/core/v1"

	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
)

// OfPods says why one of the pods is not ready, or does not end. It is empty if nothing is known.
func OfPods(ctx context.Context, api *kube.Client, pods []core.Pod) string {
	if text := whyNotRunning(pods); text != "" {
		return text
	}
	i := slices.IndexFunc(pods, func(p core.Pod) bool { return !Ready(p) && !kube.Finished(p) })
	if i < 0 {
		return ""
	}
	p := pods[i]
	text := ""
	if p.DeletionTimestamp != nil {
		text = Ending(ctx, api, p)
	} else {
		text = cmp.Or(Warning(ctx, api, About{Namespace: p.Namespace, UID: p.UID}), unmet(p))
	}
	if text == "" && p.Spec.NodeName != "" && p.Status.Phase != "" {
		return fmt.Sprintf("pod %s is %s on %s", p.Name, p.Status.Phase, p.Spec.NodeName)
	}
	if text == "" {
		return ""
	}
	return "pod " + p.Name + ": " + text
}

// Ready says that a pod serves, and was not asked to end.
func Ready(p core.Pod) bool {
	return p.DeletionTimestamp == nil && slices.ContainsFunc(p.Status.Conditions, func(c core.PodCondition) bool {
		return c.Type == core.PodReady && c.Status == core.ConditionTrue
	})
}

// Unschedulable is the scheduler's reason why no node takes a pod; empty if it has given none.
func Unschedulable(p core.Pod) string {
	for _, c := range p.Status.Conditions {
		if c.Type == core.PodScheduled && c.Status == core.ConditionFalse && c.Reason == core.PodReasonUnschedulable {
			return cmp.Or(c.Message, c.Reason)
		}
	}
	return ""
}

// Ending says why a deleted pod is still there.
func Ending(ctx context.Context, api *kube.Client, p core.Pod) string {
	var words []string
	if len(p.Finalizers) > 0 {
		words = append(words, awaitsFinalizers(p.Finalizers))
	}
	if text := Warning(ctx, api, About{Namespace: p.Namespace, UID: p.UID, Since: deletedAt(p)}); text != "" {
		words = append(words, text)
	}
	if grace := p.DeletionGracePeriodSeconds; len(words) == 0 && grace != nil && *grace > 0 {
		return fmt.Sprintf("it may take %s to end", time.Duration(*grace)*time.Second)
	}
	return strings.Join(words, "; ")
}

// deletedAt is when a pod was asked to end. Its deletionTimestamp is the end of its grace period.
func deletedAt(p core.Pod) time.Time {
	if p.DeletionTimestamp == nil || p.DeletionGracePeriodSeconds == nil {
		return time.Time{}
	}
	return p.DeletionTimestamp.Add(-time.Duration(*p.DeletionGracePeriodSeconds) * time.Second)
}

// unmet is the message of a condition that a pod does not meet, such as a readiness gate.
func unmet(p core.Pod) string {
	for _, c := range p.Status.Conditions {
		if c.Status == core.ConditionFalse && c.Message != "" {
			return c.Message
		}
	}
	return ""
}

// starting are reasons that pass by themselves.
var starting = []string{"ContainerCreating", "PodInitializing"}

// maxMessage is how many bytes of a container's termination message are shown.
const maxMessage = 200

// whyNotRunning is the first reason why a pod does not run.
func whyNotRunning(pods []core.Pod) string {
	for _, p := range pods {
		for _, c := range slices.Concat(p.Status.InitContainerStatuses, p.Status.ContainerStatuses) {
			if w := c.State.Waiting; w != nil && w.Reason != "" && !slices.Contains(starting, w.Reason) {
				text := fmt.Sprintf("%s in pod %s on %s: %s", c.Name, p.Name, p.Spec.NodeName, w.Reason)
				if last := c.LastTerminationState.Terminated; last != nil {
					logs := advice.Kubectl("--namespace", p.Namespace, "logs", p.Name, "--container", c.Name, "--previous")
					text += fmt.Sprintf(": %s; its log: `%s`", exitReason(last), logs)
				} else if w.Message != "" {
					text += ": " + w.Message
				}
				return strings.ToValidUTF8(text, "")
			}
		}
		if text := Unschedulable(p); text != "" {
			return fmt.Sprintf("pod %s: %s", p.Name, text)
		}
	}
	return ""
}

// exitReason says why a container ended.
func exitReason(last *core.ContainerStateTerminated) string {
	if last.Message != "" {
		return last.Message[max(0, len(last.Message)-maxMessage):] // the end says why
	}
	if last.Reason == "" {
		return fmt.Sprintf("exit code %d", last.ExitCode)
	}
	return fmt.Sprintf("exit code %d (%s)", last.ExitCode, last.Reason)
}

// NoNode returns the first sentence of Unschedulable, without the scheduler's account of what else it has tried.
func NoNode(p core.Pod) string {
	text, _, _ := strings.Cut(Unschedulable(p), ". ")
	return strings.TrimSuffix(text, ".")
}
