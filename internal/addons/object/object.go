package object

import (
	"context"
	"strings"

	"golang.org/x/sync/errgroup"
	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"bastide/internal/kube"
)

// Workloads are the kinds that run pods.
var Workloads = []string{"Deployment", "DaemonSet", "StatefulSet", "ReplicaSet", "Job", "CronJob", "Pod"}

// Text returns a field, or "" if it is missing or no text.
func Text(o *kube.Object, path ...string) string {
	text, _, _ := unstructured.NestedString(o.Object, path...)
	return text
}

// Defines gives the kind that a CustomResourceDefinition brings.
func Defines(o *kube.Object) (kind schema.GroupKind, is bool) {
	if o.GetKind() != "CustomResourceDefinition" {
		return kind, false
	}
	return schema.GroupKind{Group: Text(o, "spec", "group"), Kind: Text(o, "spec", "names", "kind")}, true
}

// IsFoundation reports whether other objects can need this one in order to exist.
func IsFoundation(o *kube.Object) bool {
	return o.GetKind() == "Namespace" || o.GetKind() == "CustomResourceDefinition"
}

// SelectsPods reports whether Pods can list the pods of an object.
func SelectsPods(o *kube.Object) bool {
	return o.GetAPIVersion() == "apps/v1" || (o.GetAPIVersion() == "batch/v1" && o.GetKind() == "Job")
}

// Pods lists the pods of a Deployment, a StatefulSet, a DaemonSet or a ReplicaSet.
func Pods(ctx context.Context, api *kube.Client, o *kube.Object) ([]core.Pod, error) {
	var workload apps.ReplicaSet // the other kinds have the same selector
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &workload); err != nil {
		return nil, err
	}

	return api.List[core.Pod](ctx, kube.In(workload.Namespace),
		kube.WithLabels(metav1.FormatLabelSelector(workload.Spec.Selector)))
}

// NoWebhook says that a webhook for an object gave no answer.
func NoWebhook(err error) bool {
	told := kube.Answer(err)
	return told != nil &&
		(strings.Contains(told.Message, "failed calling webhook") || strings.Contains(told.Message, "conversion webhook for"))
}

// Each does something with several objects at the same time, beginning in their order.
func Each(ctx context.Context, objects []*kube.Object, do func(context.Context, *kube.Object) error) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(AtOnce)
	for _, o := range objects {
		group.Go(func() error { return do(ctx, o) })
	}
	return group.Wait()
}

// AtOnce is how many objects are read or applied at the same time.
const AtOnce = 16
