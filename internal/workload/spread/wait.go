package spread

import (
	"context"
	"slices"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime"

	"bastide/internal/estate"
	"bastide/internal/kube"
)

// LacksOnlyANode reports whether a Deployment with the rule is rolled out as far as the only node that is left allows.
// It is false for other objects, and if that cannot be read: the caller then goes on waiting.
func LacksOnlyANode(ctx context.Context, api *kube.Client, o *kube.Object) bool {
	if o.GroupVersionKind() != apps.SchemeGroupVersion.WithKind("Deployment") {
		return false
	}

	var d apps.Deployment
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(o.Object, &d); err != nil || !runsOnePod(d) {
		return false
	}

	pods, podsErr := listPods(ctx, api, d.Namespace, d.Spec.Selector)
	nodes, nodesErr := listNodes(ctx, api)
	return podsErr == nil && nodesErr == nil && othersWaitForANode(d, pods, nodes)
}

// runsOnePod reports whether a Deployment has the rule, has only pods of its latest revision, and can serve.
func runsOnePod(d apps.Deployment) bool {
	s := d.Status
	updated := s.ObservedGeneration >= d.Generation && d.Spec.Replicas != nil &&
		s.UpdatedReplicas == *d.Spec.Replicas && s.Replicas == s.UpdatedReplicas
	return HasRule(d.Spec.Template.Spec) && updated && s.AvailableReplicas > 0
}

// othersWaitForANode reports whether only one node is in service, and each pod that has a node is available. A user's
// Deployment also needs a second node that can return, because its pod would otherwise wait for ever.
func othersWaitForANode(d apps.Deployment, pods []core.Pod, nodes []core.Node) bool {
	template := d.Spec.Template.Spec
	placed := slices.DeleteFunc(slices.Clone(pods), func(p core.Pod) bool { return p.Spec.NodeName == "" })
	canEnd := HasOwnRule(d.Namespace, template) || countNodes(nodes, template, suits) > 1

	return len(placed) == int(d.Status.AvailableReplicas) && countNodes(nodes, template, inService) < 2 && canEnd
}

// Starting reports whether a component lacks an available pod although it has two nodes, as it does for some seconds
// after a node has returned.
func Starting(ctx context.Context, api *kube.Client, e *estate.Estate) (bool, error) {
	for _, c := range Components(e) {
		var d apps.Deployment
		err := api.Get(ctx, c.uri(), &d)
		if err != nil && !apierrors.IsNotFound(err) {
			return false, err
		}

		template := d.Spec.Template.Spec
		if !HasRule(template) || d.Spec.Replicas == nil || d.Status.AvailableReplicas >= *d.Spec.Replicas {
			continue
		}

		nodes, err := listNodes(ctx, api)
		if err != nil {
			return false, err
		}
		if countNodes(nodes, template, inService) > 1 {
			return true, nil
		}
	}
	return false, nil
}
