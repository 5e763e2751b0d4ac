package addons

import (
	"context"
	"slices"

	core "k8s.io/api/core/v1"
	networking "k8s.io/api/networking/v1"

	"bastide/internal/estate"
	"bastide/internal/estate/tenant"
	"bastide/internal/kube"
	"bastide/internal/outcome/shell"
)

// Loose is an object of a tenant that admission would refuse today. It is older than the label or the policies.
type Loose struct{ What, Why, Fix string }

// FindLoose looks into all namespaces with the label of tenants. env is the environment's path, for the commands.
func FindLoose(ctx context.Context, api *kube.Client, e *estate.Estate, env string) ([]Loose, error) {
	namespaces, err := ListTenants(ctx, api)
	if err != nil || len(namespaces) == 0 {
		return nil, err
	}
	var out []Loose
	if e.Tenants == nil {
		for _, name := range namespaces {
			out = append(out, Loose{"Namespace " + name, "it has the label " + estate.TenantLabel + ", but the file has no tenants, so nothing confines it",
				"add tenants to the file, or remove the label: " + kubectl(env, "label", "namespace", name, estate.TenantLabel+"-")})
		}
		return out, nil
	}
	add := func(r ref, why, fix string) {
		if why != "" && slices.Contains(namespaces, r.Namespace) {
			out = append(out, Loose{r.String(), why, fix + ": " + kubectl(env, "--namespace", r.Namespace, "delete", r.resource(), r.Name)})
		}
	}
	pods, err := TenantPods(ctx, api, namespaces)
	if err != nil {
		return nil, err
	}
	for _, p := range pods {
		add(ref{"v1", "Pod", p.Namespace, p.Name}, tenant.Outside(p), podAdvice(e, p))
	}
	services, err := kube.List[core.Service](ctx, api, "/api/v1/services", nil)
	if err != nil {
		return nil, err
	}
	for _, s := range services {
		if s.Spec.Type != core.ServiceTypeClusterIP || len(s.Spec.ExternalIPs) > 0 {
			add(ref{"v1", "Service", s.Namespace, s.Name}, "it has a node port, a load balancer, or an external address or name", "delete it, and create it as a plain ClusterIP")
		}
	}
	policies, err := kube.List[networking.NetworkPolicy](ctx, api, "/apis/networking.k8s.io/v1/networkpolicies", nil)
	for _, p := range policies {
		switch policy := (ref{"networking.k8s.io/v1", "NetworkPolicy", p.Namespace, p.Name}); {
		case tenant.HasRanges(p):
			add(policy, "its ranges open nothing, and fill Cilium's tables for all tenants", "name the ranges in tenants.allow, and delete the policy")
		case tenant.Opens(e, p):
			add(policy, "it opens a way between tenants that the file does not list", "list the namespace in tenants.namespaces, or delete the policy")
		}
	}
	return out, err
}

func podAdvice(e *estate.Estate, p core.Pod) string {
	advice := "delete it; its workload then gets a pod in the sandbox, or says why not"
	if len(p.OwnerReferences) == 0 {
		advice = "delete it, and create it again"
	}
	if !tenant.Mutates(e) {
		return "write " + tenant.Placement(e) + " into its manifest; then " + advice
	}
	return advice
}

func kubectl(env string, args ...string) string {
	return shell.Command(slices.Concat([]string{"bastide", "door", env, "--", "kubectl"}, args)...)
}
