package addons

import (
	"context"
	"regexp"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"

	"bastide/internal/addons/object"
	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
)

// withUnboundRemedy corrects the advice for a refused change of a claim or a StatefulSet, if claims have never had a
// volume. They hold no data, so the user can delete them. After a failure to read, the careful advice is kept.
func withUnboundRemedy(ctx context.Context, api *kube.Client, o, have *kube.Object, refusal error) error {
	kind := object.RefOf(have).GroupKind().String()
	ofClaim := kind == "PersistentVolumeClaim" && refusal != nil && fixedClaim.MatchString(kube.Why(refusal))
	ofSet := kind == "StatefulSet.apps" && immutable(refusal) && object.ReasonToKeep(have) == ""
	if !ofClaim && !ofSet {
		return refusal
	}

	unbound, others := splitClaims(ctx, api, have.GetNamespace())
	remove := advice.Kubectl("delete", "--namespace", have.GetNamespace())
	if ofClaim && slices.Contains(unbound, have.GetName()) {
		return &advisedRefusal{refusal, advice.Sayf("the claim has never had a volume, so it holds no data: "+
			"delete it with `%s`, and run the command again, which creates it", remove.With("pvc", have.GetName()))}
	}

	stuck := claimsWithPods(have, unbound)
	if len(stuck) == 0 {
		return refusal
	}

	removeStuck := remove.With("--ignore-not-found").With(stuck...)
	if len(claimsWithPods(have, others)) > 0 {
		return &advisedRefusal{refusal, replaceByHand(o, have).And(advice.Sayf("some claims have never had a volume: "+
			"right after the StatefulSet, delete them and their pods with `%s`", removeStuck))}
	}
	return &advisedRefusal{refusal, advice.Sayf("its claims have never had a volume, so they hold no data: "+
		"run `%s`, then `%s`, and run the command again, which creates them",
		remove.With("statefulset", have.GetName(), "--cascade=orphan"), removeStuck)}
}

// fixedClaim matches the messages with which the API server refuses to change a claim that is not bound.
var fixedClaim = regexp.MustCompile(`(?i)is immutable|only bound persistent volume claims can be expanded`)

// splitClaims returns the names of a namespace's claims that neither have a volume nor are promised one, and the names
// of the others. It returns nothing if it cannot read them.
func splitClaims(ctx context.Context, api *kube.Client, namespace string) (unbound, others []string) {
	volumes, err := api.List[core.PersistentVolume](ctx)
	if err != nil {
		return nil, nil
	}

	claims, _ := api.List[core.PersistentVolumeClaim](ctx, kube.In(namespace))
	for _, claim := range claims {
		promised := slices.ContainsFunc(volumes, func(v core.PersistentVolume) bool {
			to := v.Spec.ClaimRef
			return to != nil && to.Namespace == namespace && to.Name == claim.Name && (to.UID == "" || to.UID == claim.UID)
		})
		if claim.Spec.VolumeName == "" && !promised {
			unbound = append(unbound, claim.Name)
		} else {
			others = append(others, claim.Name)
		}
	}
	return unbound, others
}

// claimsWithPods returns those of the claims that a StatefulSet has created, and their pods, as kubectl names them.
func claimsWithPods(set *kube.Object, claims []string) (names []string) {
	for _, template := range asStatefulSet(set).Spec.VolumeClaimTemplates {
		for _, claim := range claims {
			ordinal, found := strings.CutPrefix(claim, template.Name+"-"+set.GetName()+"-")
			if found && strings.Trim(ordinal, "0123456789") == "" {
				names = append(names, "pod/"+set.GetName()+"-"+ordinal, "pvc/"+claim)
			}
		}
	}

	slices.Sort(names)
	return slices.Compact(names)
}
