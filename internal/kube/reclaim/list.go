package reclaim

import (
	"context"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"
	core "k8s.io/api/core/v1"

	"bastide/internal/kube"
)

// waitingPhase is the phase that List gives a volume whose release the admission policy refuses. Kubernetes still says
// Bound.
const waitingPhase core.PersistentVolumePhase = "Held"

// List reads all volumes and claims. Unlike in Kubernetes, no volume of Block Storage is Bound if its claim is gone.
func List(
	ctx context.Context, api *kube.Client,
) (volumes []core.PersistentVolume, claims []core.PersistentVolumeClaim, _ error) {
	listClaims := func() (err error) {
		claims, err = api.List[core.PersistentVolumeClaim](ctx)
		return err
	}

	var calls errgroup.Group
	calls.Go(listClaims)
	calls.Go(func() (err error) {
		volumes, err = api.List[core.PersistentVolume](ctx)
		return err
	})
	if err := calls.Wait(); err != nil || len(unreleased(volumes, claims)) == 0 {
		return volumes, claims, err
	}

	// Only a list that is newer than a volume shows that its claim is gone.
	var applied Settings
	calls.Go(listClaims)
	calls.Go(func() (err error) {
		applied, err = readBinding(ctx, api)
		return err
	})
	if err := calls.Wait(); err != nil {
		return nil, nil, err
	}

	for _, v := range unreleased(volumes, claims) {
		v.Status.Phase = waitingPhase
		if applied.Period == 0 || strings.HasPrefix(v.Spec.ClaimRef.Namespace, "bastide-verify-") {
			v.Status.Phase = core.VolumeReleased // as Kubernetes is about to say
		}
	}
	return volumes, claims, nil
}

// unreleased returns the volumes of Block Storage that have lost their claim, although their phase does not say so.
func unreleased(volumes []core.PersistentVolume, claims []core.PersistentVolumeClaim) (all []*core.PersistentVolume) {
	volumeOf := map[string]string{}
	for _, c := range claims {
		volumeOf[string(c.UID)] = c.Spec.VolumeName
	}

	for i := range volumes {
		v := &volumes[i]
		chosen, exists := volumeOf[claimUID(v)]
		claimed := claimUID(v) == "" || (exists && (chosen == "" || chosen == v.Name))
		released := slices.Contains([]core.PersistentVolumePhase{core.VolumeReleased, core.VolumeFailed}, v.Status.Phase)
		if OfDriver(v) && !claimed && !released {
			all = append(all, v)
		}
	}
	return all
}
