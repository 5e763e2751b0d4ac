package tenants

import (
	"context"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"
	networking "k8s.io/api/networking/v1"
	scheduling "k8s.io/api/scheduling/v1"

	"bastide/internal/addons/object"
	"bastide/internal/estate"
	"bastide/internal/estate/tenant"
	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/outcome/words"
)

// FindUnconfined finds the objects in tenants' namespaces that admission would refuse today. Such an object is older
// than the label of its namespace, or than the policies. The caller sets the cause of each problem.
func FindUnconfined(ctx context.Context, api *kube.Client, e *estate.Estate) ([]problem.Problem, error) {
	namespaces, err := List(ctx, api)
	if err != nil || len(namespaces) == 0 {
		return nil, err
	}
	var out []problem.Problem
	if e.Tenants == nil {
		for _, name := range namespaces {
			unlabel := advice.Kubectl("label", "namespace", name, estate.TenantLabel+"-")
			out = append(out, problem.Problem{
				What:   "Namespace " + name,
				Why:    "it has the label " + estate.TenantLabel + ", but the file has no tenants, so nothing confines it",
				Advice: advice.Sayf("add tenants to the file, or remove the label: %s", unlabel),
			})
		}
		return out, nil
	}
	add := func(r object.Ref, why, fix string, flags ...string) {
		if why != "" && slices.Contains(namespaces, r.Namespace) {
			remove := advice.Kubectl("--namespace", r.Namespace, "delete", r.Resource(), r.Name).With(flags...)
			out = append(out, problem.Problem{What: r.String(), Why: why, Advice: advice.Sayf("%s: %s", fix, remove)})
		}
	}
	if err := findUnconfinedPods(ctx, api, e, namespaces, add); err != nil {
		return nil, err
	}

	routes, err := overreachingRoutes(ctx, api, e)
	if err != nil {
		return nil, err
	}
	for _, route := range routes {
		add(route, overreach, fixOverreach+", or delete it")
	}

	err = findUnconfinedTraffic(ctx, api, e, add)
	return out, err
}

// reportUnconfined records an object that the user should delete. The flags are for kubectl delete.
type reportUnconfined func(object object.Ref, why, fix string, flags ...string)

// findUnconfinedPods reports the pods that run outside their sandbox, or that can harm other tenants.
func findUnconfinedPods(ctx context.Context, api *kube.Client, e *estate.Estate, namespaces []string,
	add reportUnconfined) error {
	pods, err := listPods(ctx, api, namespaces)
	if err != nil {
		return err
	}
	defaultClass, err := defaultPriorityClass(ctx, api)
	if err != nil {
		return err
	}
	for _, p := range pods {
		pod := object.NewRef("v1", "Pod", p.Namespace, p.Name)
		if why := tenant.Outside(p); why != "" {
			add(pod, why, podAdvice(e, p))
			continue
		}
		if harms := tenant.Harms(e, p, defaultClass); len(harms) > 0 {
			why, fix := harmAdvice(p, harms)
			add(pod, why, fix, "--grace-period", "30") // the pod's own grace period may be endless
		}
	}
	return nil
}

// findUnconfinedTraffic reports the Ingresses, Services and NetworkPolicies that open more than the file allows.
func findUnconfinedTraffic(ctx context.Context, api *kube.Client, e *estate.Estate, add reportUnconfined) error {
	ingresses, err := api.List[networking.Ingress](ctx)
	if err != nil {
		return err
	}
	for _, i := range ingresses {
		if class := i.Spec.IngressClassName; e.Edge.ServesIngresses() && class != nil && *class == estate.EdgeNamespace {
			continue
		}
		add(object.NewRef("networking.k8s.io/v1", "Ingress", i.Namespace, i.Name),
			"the edge does not serve it, and another controller would let it take any host",
			"name its host in edge.hosts, write an HTTPRoute, and delete the Ingress")
	}
	services, err := api.List[core.Service](ctx)
	if err != nil {
		return err
	}
	for _, s := range services {
		if s.Spec.Type != core.ServiceTypeClusterIP || len(s.Spec.ExternalIPs) > 0 {
			add(object.NewRef("v1", "Service", s.Namespace, s.Name),
				"it has a node port, a load balancer, or an external address or name",
				"delete it, and create it as a plain ClusterIP")
		}
	}
	policies, err := api.List[networking.NetworkPolicy](ctx)
	for _, p := range policies {
		policy := object.NewRef("networking.k8s.io/v1", "NetworkPolicy", p.Namespace, p.Name)
		switch {
		case tenant.HasRanges(p):
			add(policy, "its ranges open nothing, and fill Cilium's tables for all tenants",
				"name the ranges in tenants.allow, and delete the policy")
		case tenant.Opens(e, p):
			add(policy, "it opens a way between tenants that the file does not list",
				"list the namespace in tenants.namespaces, or delete the policy")
		}
	}
	return err
}

// defaultPriorityClass is the class that Kubernetes gives to pods that name none. It is empty if there is none.
func defaultPriorityClass(ctx context.Context, api *kube.Client) (string, error) {
	classes, err := api.ListAs[scheduling.PriorityClass](ctx, kube.PriorityClasses)
	for _, class := range classes {
		if class.GlobalDefault {
			return class.Name, err
		}
	}
	return "", err
}

// harmAdvice says why a pod harms others, and what to do. The advice changes the manifest before it deletes the
// pod, because admission would refuse an unchanged replacement.
func harmAdvice(p core.Pod, harms []tenant.Harm) (why, fix string) {
	var reasons, changes []string
	for _, h := range harms {
		reasons = append(reasons, h.Why)
		changes = append(changes, h.Change)
	}
	why = strings.Join(reasons, "; ")
	change := strings.Join(changes, ", and ")
	if len(p.OwnerReferences) == 0 {
		return why, "in its manifest, " + change + "; then delete the pod, and create it again"
	}
	return why + "; its workload gets no new pod like it",
		"in its workload, " + change + "; then delete the pod if it is still there"
}

func podAdvice(e *estate.Estate, p core.Pod) string {
	fix := "delete it; its workload then gets a pod in the sandbox, or says why not"
	if len(p.OwnerReferences) == 0 {
		fix = "delete it, and create it again"
	}
	if !tenant.Mutates(e) {
		return "write " + tenant.Placement(e) + " into its manifest; then " + fix
	}
	return fix
}

// strandedPods warns of tenants' pods that break a rule, if the plan changes an admission policy. Such pods keep
// running, so without the warning the user would first notice at the next drain, when they do not come back.
func (c Change) strandedPods(ctx context.Context, api *kube.Client, e *estate.Estate) []string {
	isNewRule := func(o Compared) bool { return o.Changes && strings.HasPrefix(o.GetKind(), podPolicy.Kind) }
	if c.AddOn != estate.TenantsName || !slices.ContainsFunc(c.Objects, isNewRule) {
		return nil
	}
	names, err := harmfulPods(ctx, api, e)
	if err != nil {
		return []string{"could not find out whether the rules for tenants refuse pods that run today: " + err.Error()}
	}
	if len(names) == 0 {
		return nil
	}
	return []string{"the rules for tenants refuse pods like " + words.FirstFew(names, 5) +
		"; these keep running, but do not come back after a drain; bastide doctor says what to change in them"}
}

// harmfulPods returns the tenants' pods, as NAMESPACE/NAME, that admission would refuse for harming others.
func harmfulPods(ctx context.Context, api *kube.Client, e *estate.Estate) ([]string, error) {
	namespaces, err := List(ctx, api)
	if err != nil || len(namespaces) == 0 {
		return nil, err
	}
	pods, err := listPods(ctx, api, namespaces)
	if err != nil {
		return nil, err
	}
	defaultClass, err := defaultPriorityClass(ctx, api)
	if err != nil {
		return nil, err
	}
	var names []string
	for _, p := range pods {
		if len(tenant.Harms(e, p, defaultClass)) > 0 {
			names = append(names, p.Namespace+"/"+p.Name)
		}
	}
	return names, nil
}
