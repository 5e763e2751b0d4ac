package preflight

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/outcome/trace"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/preflight/registry"
)

// checkKubernetes checks the release and its kubelet image. It asks for the image only if no node runs that version
// yet, so that no repair waits for a registry.
func checkKubernetes(ctx context.Context, in Input) List {
	upgrades := slices.ContainsFunc(in.Plan.Actions, func(a plan.Action) bool {
		return a.Step.Kind == blueprint.KindKubernetes && a.Op != plan.Keep
	})
	found := checkKubernetesRelease(ctx, in)
	if len(found) > 0 || in.LookupEnv == nil || !in.buys() || (!in.First && !upgrades) {
		return found
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	image := "kubelet image of Kubernetes " + in.Estate.Kubernetes.Version
	switch err := registry.FindKubelet(ctx, in.LookupEnv, in.Estate.Kubernetes.Version); {
	case errors.Is(err, registry.ErrMissing):
		return refuse("Talos has no "+image, err.Error()+", so no node would start",
			"set kubernetes.version to an earlier release; the image of a new one can take some days")
	case err != nil:
		return warn("could not check that Talos has a "+image, err.Error(),
			"if the release is new, look for it at https://github.com/siderolabs/kubelet/pkgs/container/kubelet")
	}
	return nil
}

// checkKubernetesRelease asks the Kubernetes project for a version that bastide's table lacks. Otherwise a mistake
// in it would show only when the servers are bought, and cannot pull their kubelet.
func checkKubernetesRelease(ctx context.Context, in Input) List {
	if in.LookupEnv == nil || !in.Estate.Kubernetes.Unknown() || !in.buys() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	base, _ := in.LookupEnv(registry.MirrorVariable)
	base = strings.TrimRight(cmp.Or(base, "https://dl.k8s.io/release"), "/")
	version := in.Estate.Kubernetes.Version
	released := estate.TalosMinors[0].Latest + ".0" // a mirror may have no programs at all
	switch status := releaseStatus(ctx, base, version); {
	case status == http.StatusOK:
		return nil
	case status == http.StatusNotFound && releaseStatus(ctx, base, released) == http.StatusOK:
		return refuse("Kubernetes "+version+" does not exist", base+" has no such release", "correct kubernetes.version")
	}
	return warn("could not check that Kubernetes "+version+" exists", base+" does not say",
		"compare kubernetes.version with https://kubernetes.io/releases")
}

// releaseStatus asks for a small file that every release has. It is 0 without an answer.
func releaseStatus(ctx context.Context, base, version string) int {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, base+"/v"+version+"/bin/linux/amd64/kubectl.sha256", nil)
	if err != nil {
		return 0
	}
	res, err := (&http.Client{Transport: trace.HTTP("releases", nil)}).Do(req)
	if err != nil {
		return 0
	}
	_ = res.Body.Close()
	return res.StatusCode
}
