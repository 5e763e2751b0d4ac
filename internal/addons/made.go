package addons

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/kube/reclaim"
	"bastide/internal/outcome/advice"
)

// Names that Scaleway's cloud controller and storage driver use in Kubernetes.
const (
	balancerAnnotation = "service.beta.kubernetes.io/scw-loadbalancer-"
	cleanupFinalizer   = "service.kubernetes.io/load-balancer-cleanup"
)

// Service has a load balancer of Scaleway's cloud controller, or waits for one.
type Service struct {
	Namespace, Name, UID string
	Reserved             bool // its public addresses were reserved for it, and stay when it goes
}

func (s Service) String() string { return s.Namespace + "/" + s.Name }

// ListServices lists the Services for which the cloud controller keeps a load balancer.
func ListServices(ctx context.Context, api *kube.Client) ([]Service, error) {
	all, err := api.List[core.Service](ctx)
	var out []Service
	for _, s := range all {
		wants := s.Spec.Type == core.ServiceTypeLoadBalancer && s.Spec.LoadBalancerClass == nil
		if wants || slices.Contains(s.Finalizers, cleanupFinalizer) {
			out = append(out, Service{s.Namespace, s.Name, string(s.UID), s.Annotations[balancerAnnotation+"ip-ids"] != "" || s.Spec.LoadBalancerIP != ""})
		}
	}
	return out, err
}

// Volume is a PersistentVolume of Scaleway's storage driver.
type Volume struct {
	Namespace, Claim string // that it was created for
	Goes             bool   // the driver deletes it with its claim
	Waits            bool   // its claim is gone, and addons.storage.keepDeleted keeps it
}

// ListVolumes lists the volumes that the storage driver keeps.
func ListVolumes(ctx context.Context, api *kube.Client) ([]Volume, error) {
	all, _, err := reclaim.List(ctx, api)
	var out []Volume
	for _, v := range all {
		if claim := v.Spec.ClaimRef; claim != nil && reclaim.OfDriver(&v) {
			out = append(out, Volume{claim.Namespace, claim.Name, !reclaim.Retains(&v), reclaim.IsWaiting(&v)})
		}
	}
	return out, err
}

// runs says whether a pod in kube-system has a program that does something, by its image.
func runs(ctx context.Context, api *kube.Client, image string) (bool, error) {
	pods, err := api.List[core.Pod](ctx, kube.In("kube-system"))
	return slices.ContainsFunc(pods, func(p core.Pod) bool {
		return p.Status.Phase == core.PodRunning && p.DeletionTimestamp == nil && slices.ContainsFunc(p.Spec.Containers, func(c core.Container) bool {
			return strings.Contains(c.Image, image)
		})
	}), err
}

// orphans warns about what nobody deletes at Scaleway once the file's profiles are applied.
func (l *Layer) orphans(ctx context.Context, api *kube.Client, known inventories) ([]string, error) {
	if !l.prunes(estate.StorageName) { // a restore removes no controller
		return l.prefixWarnings(ctx, api, known)
	}
	var out, names []string
	if _, on := known[estate.CloudControllerName]; on && !l.Estate.Addons.CloudController.On() {
		services, err := ListServices(ctx, api)
		if err != nil {
			return nil, err
		}
		for _, s := range services {
			names = append(names, s.String())
		}
		if len(names) > 0 {
			out = append(out, "without addons.cloudController, nothing changes or deletes the load balancers of the Services "+
				strings.Join(names, ", ")+"; delete these Services first, or bastide destroy deletes their load balancers at the end")
		}
	}
	if _, on := known[estate.StorageName]; on && !l.Estate.Addons.Storage.On() {
		volumes, err := ListVolumes(ctx, api)
		if err != nil {
			return nil, err
		}
		names = nil
		for _, v := range volumes {
			if !v.Waits {
				names = append(names, v.Namespace+"/"+v.Claim)
			}
		}
		if len(names) > 0 {
			out = append(out, "without addons.storage, nothing attaches or deletes the volumes of the claims "+strings.Join(names, ", ")+
				": pods that use them do not start again; delete these claims first if you do not need their data")
		}
	}
	renamed, err := l.prefixWarnings(ctx, api, known)
	return slices.Concat(out, renamed, l.leftToArgoCD(known)), err
}

// leftToArgoCD warns about add-ons that were handed over, if Argo CD leaves the file.
func (l *Layer) leftToArgoCD(known inventories) []string {
	argocd, there := known[estate.ArgoCDName]
	if !there || l.Estate.GitOps != nil {
		return nil
	}
	takeBack := func(name string) advice.Command { return advice.Bastide("gitops", "takeback", advice.Env, name) }
	if argocd.given {
		return []string{fmt.Sprintf("Argo CD manages itself, so it stays without gitops; to delete it, "+
			"put gitops back, run `%s`, and remove gitops again", takeBack(estate.ArgoCDName))}
	}
	var out []string
	for _, name := range slices.Sorted(maps.Keys(known)) {
		if known[name].given {
			out = append(out, fmt.Sprintf("without gitops, nothing keeps the add-on %s as it is; "+
				"take it back first with `%s`", name, takeBack(name)))
		}
	}
	return out
}
