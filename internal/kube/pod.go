package kube

import (
	"context"

	core "k8s.io/api/core/v1"
	policy "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// Finished says that all containers of a pod have ended for good.
func Finished(p core.Pod) bool {
	return p.Status.Phase == core.PodSucceeded || p.Status.Phase == core.PodFailed
}

// ClaimsOf returns the names of the claims that a pod mounts, with those of its ephemeral volumes.
func ClaimsOf(p *core.Pod) []string {
	names := LastingClaimsOf(p)
	for _, v := range p.Spec.Volumes {
		if v.Ephemeral != nil {
			names = append(names, p.Name+"-"+v.Name)
		}
	}
	return names
}

// LastingClaimsOf returns only the claims that outlast a pod, and that its successor needs again.
func LastingClaimsOf(p *core.Pod) (names []string) {
	for _, v := range p.Spec.Volumes {
		if v.PersistentVolumeClaim != nil {
			names = append(names, v.PersistentVolumeClaim.ClaimName)
		}
	}
	return names
}

// Evict evicts a pod, and not a later one of the same name. The API server refuses while a
// PodDisruptionBudget forbids it, and names the budget.
func (c *Client) Evict(ctx context.Context, p core.Pod) error {
	return c.Post(ctx, Pods.In(p.Namespace).Named(p.Name)+"/eviction", policy.Eviction{
		TypeMeta:      metav1.TypeMeta{APIVersion: "policy/v1", Kind: "Eviction"},
		ObjectMeta:    metav1.ObjectMeta{Name: p.Name, Namespace: p.Namespace},
		DeleteOptions: metav1.NewPreconditionDeleteOptions(string(p.UID)),
	})
}
