// Package reason finds what Kubernetes has already said about an object that is waited for: in the state of its
// pods, in conditions, and in events. It only reads, and a failure to read gives no reason.
package reason

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"

	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
)

// Of says why an object is not ready, or not gone. It is empty if nothing is known.
func Of(ctx context.Context, api *kube.Client, o *kube.Object) string {
	text := OfPods(ctx, api, selected(ctx, api, o))
	if text == "" {
		text = OfController(ctx, api, o)
	} else {
		text += outdatedPodAdvice(ctx, api, o)
	}
	if o.GetDeletionTimestamp() != nil && len(o.GetFinalizers()) > 0 {
		if text == "" {
			return awaitsFinalizers(o.GetFinalizers())
		}
		return awaitsFinalizers(o.GetFinalizers()) + "; " + text
	}
	return text
}

// OfController says why the controller of an object fails, for example to create pods.
func OfController(ctx context.Context, api *kube.Client, o *kube.Object) string {
	text := failedCondition(o)
	if text == "" {
		text = Warning(ctx, api, About{Namespace: o.GetNamespace(), UID: o.GetUID()})
	}
	if strings.Contains(text, "violates PodSecurity") {
		text += fmt.Sprintf("; to allow such pods in that namespace, run `%s`", advice.Kubectl("label", "namespace",
			o.GetNamespace(), "pod-security.kubernetes.io/enforce=privileged", "--overwrite"))
	}
	return text
}

// awaitsFinalizers says that finalizers keep an object from being deleted.
func awaitsFinalizers(finalizers []string) string {
	return "it stays until a controller removes its finalizer " + strings.Join(finalizers, ", ")
}

// selected are the pods of a workload.
func selected(ctx context.Context, api *kube.Client, o *kube.Object) []core.Pod {
	var selector metav1.LabelSelector
	given, found, _ := unstructured.NestedMap(o.Object, "spec", "selector")
	if !found || o.GetNamespace() == "" || runtime.DefaultUnstructuredConverter.FromUnstructured(given, &selector) != nil {
		return nil
	}
	chosen, err := metav1.LabelSelectorAsSelector(&selector)
	if err != nil || chosen.Empty() {
		return nil
	}
	// After an error, no pod explains a wait, and none is replaced as stuck.
	pods, _ := api.List[core.Pod](ctx, kube.In(o.GetNamespace()), kube.WithLabels(chosen.String()))
	return pods
}

// failures are the conditions that name a cause when they are true: of a Deployment, whose ReplicaSets get
// the events, of a Job, and of a Namespace that is deleted.
var failures = []string{"ReplicaFailure", "Failed", "NamespaceDeletionDiscoveryFailure",
	"NamespaceDeletionContentFailure",
	"NamespaceFinalizersRemaining", "NamespaceContentRemaining"}

// failedCondition is the reason and the message of the first of these conditions that is true; empty if none is.
func failedCondition(o *kube.Object) string {
	var status struct {
		Conditions []metav1.Condition `json:"conditions"`
	}
	given, _, _ := unstructured.NestedMap(o.Object, "status")
	if runtime.DefaultUnstructuredConverter.FromUnstructured(given, &status) != nil {
		return ""
	}
	for _, c := range status.Conditions {
		if c.Status == metav1.ConditionTrue && slices.Contains(failures, c.Type) {
			return c.Reason + ": " + c.Message
		}
	}
	return ""
}

// About chooses events. An empty field chooses all.
type About struct {
	Namespace, Kind string
	UID             types.UID
	Since           time.Time
}

// Warning is the newest event of the type Warning; empty if there is none.
func Warning(ctx context.Context, api *kube.Client, about About) string {
	chosen := fields.Set{"type": core.EventTypeWarning}
	if about.Kind != "" {
		chosen["involvedObject.kind"] = about.Kind
	}
	if about.UID != "" {
		chosen["involvedObject.uid"] = string(about.UID)
	}
	events, err := api.List[core.Event](ctx, kube.In(about.Namespace), kube.WithFields(chosen.String()))
	if err != nil || len(events) == 0 {
		return ""
	}
	newest := slices.MaxFunc(events, func(a, b core.Event) int { return lastSeen(a).Compare(lastSeen(b)) })
	if lastSeen(newest).Before(about.Since) {
		return ""
	}
	return newest.Reason + ": " + strings.Join(strings.Fields(newest.Message), " ")
}

// lastSeen is when an event last happened. The old and the new API of events keep that time in different fields.
func lastSeen(e core.Event) time.Time {
	switch {
	case e.Series != nil:
		return e.Series.LastObservedTime.Time
	case !e.LastTimestamp.IsZero():
		return e.LastTimestamp.Time
	}
	return e.EventTime.Time
}
