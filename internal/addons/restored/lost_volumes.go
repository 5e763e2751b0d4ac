package restored

import (
	"context"
	"slices"
	"strings"
	"sync"

	core "k8s.io/api/core/v1"

	"bastide/internal/addons/object"
	"bastide/internal/kube"
	"bastide/internal/kube/reclaim"
	"bastide/internal/outcome/advice"
)

// LostVolumes finds the claims of a restored cluster whose volumes no longer exist. Their pods cannot start, so a
// rollout does not wait for them. A nil value finds none. It is safe for concurrent use.
type LostVolumes struct {
	// IsDeleted asks Scaleway about the volume with this handle.
	IsDeleted func(ctx context.Context, handle string) (bool, error)
	// HasBackup reports whether a restore point or a copy may have the data of the claim NAMESPACE/NAME; optional.
	HasBackup func(ctx context.Context, claim string) bool

	mu     sync.Mutex
	read   bool
	claims []string // NAMESPACE/NAME
}

// find reads the claims once, because the snapshot has decided their volumes.
func (l *LostVolumes) find(ctx context.Context, api *kube.Client) ([]string, error) {
	if l == nil {
		return nil, nil
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	if l.read {
		return l.claims, nil
	}

	volumes, _, err := reclaim.List(ctx, api)
	if err != nil {
		return nil, err
	}

	var claims []string
	for _, v := range volumes {
		inUse := v.Spec.ClaimRef != nil && v.Status.Phase == core.VolumeBound && !reclaim.IsWaiting(&v)
		if !reclaim.OfDriver(&v) || !inUse {
			continue
		}

		deleted, err := l.IsDeleted(ctx, string(reclaim.HandleOf(&v)))
		if err != nil {
			return nil, err
		}
		if deleted {
			claims = append(claims, v.Spec.ClaimRef.Namespace+"/"+v.Spec.ClaimRef.Name)
		}
	}

	slices.Sort(claims)
	l.claims = claims
	l.read = true
	return claims, nil
}

// InNamespaceOf reports whether one of these claims is in the namespace of an object. The object might be its owner or
// its client, so it might never become ready. After an error it reports false.
func (l *LostVolumes) InNamespaceOf(ctx context.Context, api *kube.Client, o *kube.Object) bool {
	claims, err := l.find(ctx, api)
	if err != nil || o.GetNamespace() == "kube-system" {
		return false
	}
	return slices.ContainsFunc(claims, func(claim string) bool { return strings.HasPrefix(claim, o.GetNamespace()+"/") })
}

// Blocks reports whether a workload has a pod that needs one of these claims. After an error it reports false, so the
// rollout keeps waiting, and asks again.
func (l *LostVolumes) Blocks(ctx context.Context, api *kube.Client, workload *kube.Object) bool {
	claims, err := l.find(ctx, api)
	if err != nil || len(claims) == 0 || !object.SelectsPods(workload) {
		return false
	}

	pods, err := object.Pods(ctx, api, workload)
	if err != nil {
		return false
	}

	return slices.ContainsFunc(pods, func(p core.Pod) bool {
		return slices.ContainsFunc(kube.ClaimsOf(&p), func(name string) bool {
			return slices.Contains(claims, p.Namespace+"/"+name)
		})
	})
}

// Lines returns a line for each claim of a restored cluster that has lost its volume, with the command that helps.
func (l *LostVolumes) Lines(ctx context.Context, api *kube.Client) (lines []string) {
	claims, err := l.find(ctx, api)
	if err != nil {
		return []string{advice.Sayf("could not check whether every claim has its volume: %s; run `%s`", err.Error(),
			advice.Bastide("status", advice.Env)).Text}
	}

	for _, claim := range claims {
		namespace, _, _ := strings.Cut(claim, "/")
		restore := advice.Bastide("restore", advice.Env, "--namespace", namespace)
		for _, other := range claims { // those of a replicated database have to come back together
			if name, isBeside := strings.CutPrefix(other, namespace+"/"); isBeside {
				restore = restore.With("--claim", name)
			}
		}

		do := advice.Run(advice.Bastide("status", advice.Env), "says how to go on")
		if l.HasBackup == nil || l.HasBackup(ctx, claim) {
			do = advice.Sayf("bring its data back from a restore point with `%s`", restore)
		}
		lines = append(lines, advice.Sayf("the claim %s has lost its volume, so its pods cannot start; %s", claim, do).Text)
	}
	return lines
}
