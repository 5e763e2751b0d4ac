package twin

import (
	"context"
	"fmt"
	"slices"
	"strings"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/workload"
)

const (
	ownerAnnotation = "twin.bastide/owner" // KIND/NAME of the custom resource for which a ReplicaSet stands in
	podLabel        = "twin.bastide/pod"
)

func originalOwner(o metav1.Object) (key, bool) {
	kind, name, has := strings.Cut(o.GetAnnotations()[ownerAnnotation], "/")
	return key{kind, o.GetNamespace(), name}, has
}

// StandInForOperators does the two things without which each drain would wait for an operator that does not run: it
// deletes the budgets that one would open, and gives each of its pods a ReplicaSet. It returns the objects' names.
func (c *Cluster) StandInForOperators(ctx context.Context, e *estate.Estate) (names []string, _ error) {
	budgets, err := (&workload.Drainer{Nodes: e.Nodes(), Candidates: e.ApplicationNodes()}).OperatorBudgets(ctx, c.api)
	if err != nil {
		return nil, err
	}
	for _, b := range budgets {
		if err := c.api.Delete(ctx, kube.PodDisruptionBudgets.In(b.Namespace).Named(b.Name)); err != nil {
			return nil, err
		}
		names = append(names, "PodDisruptionBudget "+b.String())
	}
	pods, err := c.api.List[core.Pod](ctx)
	for _, p := range pods {
		k, has := keyOf(p)
		if !has || !workload.OwnedByOperator(p) || kube.Finished(p) || p.DeletionTimestamp != nil {
			continue
		}
		if err := c.adopt(ctx, k, p); err != nil {
			return nil, fmt.Errorf("standing in for the operator of %s: %w", k, err)
		}
		names = append(names, k.String())
	}
	slices.Sort(names)
	return slices.Compact(names), err
}

// adopt frees a pod first, so that the new ReplicaSet takes it and creates no second one.
func (c *Cluster) adopt(ctx context.Context, k key, p core.Pod) error {
	metav1.SetMetaDataLabel(&p.ObjectMeta, podLabel, string(p.UID))
	metav1.SetMetaDataAnnotation(&p.ObjectMeta, ownerAnnotation, k.kind+"/"+k.name)
	patch := map[string]map[string]map[string]string{"metadata": {
		"labels": p.Labels, "annotations": p.Annotations, "ownerReferences": nil, "finalizers": nil}}
	if err := c.api.Patch(ctx, kube.Pods.In(p.Namespace).Named(p.Name), patch); err != nil {
		return err
	}
	return c.api.Post(ctx, kube.ReplicaSets.In(p.Namespace).Path()+"?fieldManager=twin", apps.ReplicaSet{
		ObjectMeta: metav1.ObjectMeta{Name: p.Name, Labels: p.Labels, Annotations: p.Annotations},
		Spec: apps.ReplicaSetSpec{Template: templateOf(p),
			Selector: &metav1.LabelSelector{MatchLabels: map[string]string{podLabel: string(p.UID)}}}})
}
