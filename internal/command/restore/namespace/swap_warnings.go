package namespace

import (
	"context"
	"slices"

	core "k8s.io/api/core/v1"
	policy "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/kubernetes/scheme"

	"bastide/internal/kube"
)

// Warnings names the operators and PodDisruptionBudgets that watch over what the swap deletes, and the databases that
// it fences. The sentences have no last full stops.
func (s *SwapSurvey) Warnings(ctx context.Context) []string {
	return append(s.deletionWarnings(ctx), s.fences.cautions()...)
}

func (s *SwapSurvey) deletionWarnings(ctx context.Context) []string {
	if !s.Replaces() {
		return nil
	}
	var budgets policy.PodDisruptionBudgetList
	if err := s.API.Get(ctx, kube.PodDisruptionBudgets.In(s.Namespace).Path(), &budgets); err != nil {
		return append(s.warnings(nil), "It is not known whether this breaks a PodDisruptionBudget: "+err.Error())
	}
	return s.warnings(budgets.Items)
}

func (s *SwapSurvey) warnings(budgets []policy.PodDisruptionBudget) (lines []string) {
	var pods []core.Pod
	var owners []string
	for _, x := range s.exchanges {
		if x.old != nil && !x.Beside {
			pods = append(pods, podsUsing(s.have.pods, x.Claim)...)
			owners = append(owners, customOwners(x.old)...)
		}
	}

	for _, p := range pods {
		owners = append(owners, customOwners(&p)...)
	}

	paused := slices.Clone(s.fences)
	for _, d := range s.databases {
		paused = append(paused, d.Sequence)
	}
	for _, d := range paused { // the swap pauses these itself
		owners = slices.DeleteFunc(owners, func(owner string) bool { return owner == d.GetKind()+" "+d.GetName() })
	}

	slices.Sort(owners)
	for _, owner := range slices.Compact(owners) {
		lines = append(lines, "Pause the operator of "+owner+" first, because it may replace an instance whose claim "+
			"is deleted")
	}

	for _, b := range budgets {
		if countCovered(b, pods) > int(b.Status.DisruptionsAllowed) {
			lines = append(lines, "The pods stop regardless of the PodDisruptionBudget "+b.Name+
				"; to keep them running, put the data into a new claim with --as")
		}
	}
	return lines
}

// countCovered returns how many of the pods a budget selects. An invalid selector selects none.
func countCovered(budget policy.PodDisruptionBudget, pods []core.Pod) (count int) {
	selector, err := metav1.LabelSelectorAsSelector(budget.Spec.Selector)
	if err != nil {
		return 0
	}

	for _, p := range pods {
		if selector.Matches(labels.Set(p.Labels)) {
			count++
		}
	}
	return count
}

// customOwners names the owners of an object that are custom resources.
func customOwners(o metav1.Object) (names []string) {
	for _, ref := range o.GetOwnerReferences() {
		if !scheme.Scheme.Recognizes(schema.FromAPIVersionAndKind(ref.APIVersion, ref.Kind)) {
			names = append(names, ref.Kind+" "+ref.Name)
		}
	}
	return names
}
