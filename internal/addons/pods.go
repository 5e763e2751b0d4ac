package addons

import (
	"context"
	"fmt"
	"net/url"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"

	"bastide/internal/kube"
	"bastide/internal/outcome/shell"
)

// podsOf says what keeps the pods of a workload from running. It is empty if nothing is known.
func podsOf(ctx context.Context, api *kube.Client, o *kube.Object) string {
	selector, found, _ := unstructured.NestedStringMap(o.Object, "spec", "selector", "matchLabels")
	if !found || o.GetNamespace() == "" {
		return ""
	}
	pods, err := kube.List[core.Pod](ctx, api, "/api/v1/namespaces/"+o.GetNamespace()+"/pods",
		url.Values{"labelSelector": {labels.SelectorFromSet(selector).String()}})
	if err != nil {
		return ""
	}
	return trouble(pods)
}

// starting are reasons that pass by themselves.
var starting = []string{"ContainerCreating", "PodInitializing"}

// mostWords is how much of a container's last words is shown.
const mostWords = 200

// trouble is the first reason why a pod does not run.
func trouble(pods []core.Pod) string {
	for _, p := range pods {
		for _, c := range slices.Concat(p.Status.InitContainerStatuses, p.Status.ContainerStatuses) {
			if w := c.State.Waiting; w != nil && w.Reason != "" && !slices.Contains(starting, w.Reason) {
				text := fmt.Sprintf("%s in pod %s on %s: %s", c.Name, p.Name, p.Spec.NodeName, w.Reason)
				if last := c.LastTerminationState.Terminated; last != nil {
					text += fmt.Sprintf(": %s; its log: `kubectl --namespace %s logs %s --container %s --previous`", ending(last), shell.Word(p.Namespace), shell.Word(p.Name), shell.Word(c.Name))
				}
				return strings.ToValidUTF8(text, "")
			}
		}
		for _, c := range p.Status.Conditions {
			if c.Type == core.PodScheduled && c.Status == core.ConditionFalse && c.Reason == "Unschedulable" {
				return fmt.Sprintf("pod %s: %s", p.Name, c.Message)
			}
		}
	}
	return ""
}

// ending says why a container ended.
func ending(last *core.ContainerStateTerminated) string {
	if last.Message != "" {
		return last.Message[max(0, len(last.Message)-mostWords):] // the end says why
	}
	return strings.TrimSuffix(fmt.Sprintf("exit code %d (%s)", last.ExitCode, last.Reason), " ()")
}
