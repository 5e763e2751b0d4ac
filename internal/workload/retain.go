package workload

import (
	"context"
	"errors"
	"slices"

	"bastide/internal/kube"
	"bastide/internal/kube/reclaim"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
)

// heldClaims are claims that were deleted, and that exist only because pods still use them.
type heldClaims []reclaim.Binding

// claimsHeldBy lists the deleted claims that some pods use.
func claimsHeldBy(ctx context.Context, api *kube.Client, pods []pod) (heldClaims, error) {
	if !slices.ContainsFunc(pods, pod.hasClaims) {
		return nil, nil
	}

	all, err := reclaim.ListTerminating(ctx, api)
	return slices.DeleteFunc(all, func(b reclaim.Binding) bool {
		return !slices.ContainsFunc(pods, func(p pod) bool { return b.MountedBy(p.Pod) })
	}), err
}

func (p pod) hasClaims() bool {
	for _, v := range p.Spec.Volumes {
		if v.PersistentVolumeClaim != nil {
			return true
		}
	}
	return false
}

// blocksSuccessor reports whether no pod can replace one, because its controller does not create claims.
func (h heldClaims) blocksSuccessor(p pod) bool {
	return p.controller() == "ReplicaSet" &&
		slices.ContainsFunc(h, func(b reclaim.Binding) bool { return b.MountedBy(p.Pod) })
}

// stake returns the lines of the plan for these claims.
func (h heldClaims) stake() (s plan.Stake) {
	for _, b := range h {
		s.Detail.Note(b.Warning())
		s.Losses = append(s.Losses, plan.Loss{What: "the deleted claim, but not the volume, of", Nodes: []string{b.String()}})
	}
	return s
}

// retain keeps the volumes of these claims, before their pods on a node end.
func (dr *Drainer) retain(ctx context.Context, api *kube.Client, node string, claims heldClaims) error {
	for _, b := range claims {
		if err := reclaim.Retain(ctx, api, []reclaim.Binding{b}); err != nil {
			do := dr.again()
			if errors.As(err, new(*reclaim.RetainError)) {
				do = advice.Sayf("as an admin, run `%s`; then %s", b.RetainCommand(), dr.again())
			}
			return outcome.Fail("the pods of "+node+" were not stopped, because that would delete a volume", "",
				do).Because(err)
		}

		if _, told := dr.retained.LoadOrStore(b.Claim.UID, true); !told {
			dr.Warn(b.Warning())
		}
	}
	return nil
}

// RetainVolumes keeps the volumes of deleted claims on a node that reboots or goes without a drain.
func (dr *Drainer) RetainVolumes(ctx context.Context, api *kube.Client, node string) error {
	pods, err := podsOn(ctx, api, node)
	if err != nil {
		return err
	}

	claims, err := claimsHeldBy(ctx, api, pods)
	if err != nil {
		return err
	}
	return dr.retain(ctx, api, node, claims)
}
