package addons

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"
	security "k8s.io/pod-security-admission/api"

	"bastide/internal/addons/object"
	"bastide/internal/estate"
	edgeingress "bastide/internal/estate/ingress"
	"bastide/internal/estate/tenant"
	"bastide/internal/kube"
)

// ListTenants names the namespaces with the label of tenants.
func ListTenants(ctx context.Context, api *kube.Client) ([]string, error) {
	all, err := tenantNamespaces(ctx, api)
	var out []string
	for _, n := range all {
		out = append(out, n.Name)
	}
	return out, err
}

func tenantNamespaces(ctx context.Context, api *kube.Client) ([]core.Namespace, error) {
	return api.List[core.Namespace](ctx, kube.WithLabels(estate.TenantLabel))
}

// keepTenants copies the labels of tenants' namespaces from the cluster to the same Namespaces in other add-ons.
// All add-ons apply as one field manager, so a route's or a chart's Namespace would otherwise lose these labels
// when its tenant leaves the file.
func keepTenants(all []addOn, tenants []core.Namespace) []addOn {
	all = slices.Clone(all)
	for _, n := range tenants {
		a, i := namespaceIn(all, n.Name)
		if a == nil || a.name == estate.TenantsName {
			continue
		}
		labels := map[string]string{estate.TenantLabel: n.Labels[estate.TenantLabel]}
		if level, has := n.Labels[security.EnforceLevelLabel]; has {
			labels[security.EnforceLevelLabel] = level
		}
		maps.Copy(labels, a.objects[i].GetLabels())
		a.objects = slices.Clone(a.objects) // runs share what a chart has rendered
		a.objects[i] = a.objects[i].DeepCopy()
		a.objects[i].SetLabels(labels)
	}
	return all
}

// inCluster adapts the add-ons to the cluster: it corrects the scopes of their objects, and keeps the labels of
// tenants' namespaces.
func (l *Layer) inCluster(
	ctx context.Context, api *kube.Client, all []addOn, known inventories, tenants []core.Namespace,
) []addOn {
	all = l.withClusterScopes(ctx, api, all, known)
	return keepTenants(withoutNamespacesOfLeftOut(all, known), tenants)
}

// readTenants lists the namespaces of tenants, if the file has that section.
func readTenants(ctx context.Context, api *kube.Client, e *estate.Estate) ([]core.Namespace, error) {
	if e.Tenants == nil {
		return nil, nil
	}
	return tenantNamespaces(ctx, api)
}

// TenantPods lists the pods of some namespaces that have not ended.
func TenantPods(ctx context.Context, api *kube.Client, namespaces []string) ([]core.Pod, error) {
	all, err := api.List[core.Pod](ctx, kube.WithFields("status.phase!=Succeeded,status.phase!=Failed"))
	return slices.DeleteFunc(all, func(p core.Pod) bool { return !slices.Contains(namespaces, p.Namespace) }), err
}

// podPolicy is the policy that keeps tenants in the sandbox.
var podPolicy = object.Ref{APIVersion: "admissionregistration.k8s.io/v1", Kind: "ValidatingAdmissionPolicy",
	Name: tenant.PodPolicy}

// leavingTenantsWarnings warns of the tenants that still have pods, if the policies that confine them are among the
// objects that leave.
func leavingTenantsWarnings(ctx context.Context, api *kube.Client, leaving []object.Ref) ([]string, error) {
	if !slices.Contains(leaving, podPolicy) {
		return nil, nil
	}
	namespaces, err := ListTenants(ctx, api)
	if err != nil {
		return nil, err
	}
	pods, err := TenantPods(ctx, api, namespaces)
	if err != nil || len(pods) == 0 {
		return nil, err
	}
	counts := map[string]int{}
	for _, p := range pods {
		counts[p.Namespace]++
	}
	var names []string
	for _, name := range slices.Sorted(maps.Keys(counts)) {
		names = append(names, fmt.Sprintf("%s (%d)", name, counts[name]))
	}
	return []string{"tenants still have pods: " + strings.Join(names,
		", ") + "; these then reach everything, and new ones start outside the sandbox; " +
		"delete those namespaces first, or keep tenants in the file"}, nil
}

// dropEarlyMutation takes bastide's mutating policies out of the add-ons while the cluster lacks their kind. That
// happens because upgrade applies add-ons before it upgrades Kubernetes. Until its next plan, admission then refuses
// what they would correct.
func (l *Layer) dropEarlyMutation(ctx context.Context, api *kube.Client, all []addOn) {
	mutates := func(o *kube.Object) bool {
		own := o.GetName() == tenant.PodPolicy || o.GetName() == edgeingress.ClassPolicy
		return own && strings.HasPrefix(o.GetKind(), "MutatingAdmissionPolicy")
	}
	for i, a := range all {
		j := slices.IndexFunc(a.objects, mutates)
		if j < 0 {
			continue
		}
		var none *kube.NoKindError
		if _, err := api.URI(ctx, a.objects[j]); errors.As(err, &none) {
			all[i].objects = slices.DeleteFunc(slices.Clone(a.objects), mutates)
			l.secondPlan.Store(true)
		}
	}
}

// awaitAdmission waits until the policy for tenants' pods is in force, which shows when a dry run of a Job with
// hostPID is refused. The API server loads a new policy about a second late, and the next add-on may create a
// tenant's pods.
func (r *rollout) awaitAdmission(ctx context.Context) error {
	t := r.Estate.Tenants
	if r.name != estate.TenantsName || t == nil || len(t.Namespaces) == 0 {
		return nil
	}
	return r.awaitAdmissionIn(ctx, t.Namespaces[0].Name)
}

func (r *rollout) awaitAdmissionIn(ctx context.Context, namespace string) error {
	probe, err := kube.Decode([]byte(`{apiVersion: batch/v1, kind: Job, metadata: {name: bastide-probe},
  spec: {template: {spec: {hostPID: true, restartPolicy: Never, containers: [{name: probe, image: none}]}}}}`))
	if err != nil {
		return err
	}
	probe[0].SetNamespace(namespace)
	return r.awaitRefusal(ctx, podPolicy, probe[0])
}

// awaitRefusal waits until a policy is in force, which shows when a dry run of an object is refused.
func (r *rollout) awaitRefusal(ctx context.Context, policy object.Ref, probe *kube.Object) error {
	return r.insist(ctx, policy.Object(), "is not in force", forAnswer, func(ctx context.Context) error {
		_, err := r.api.Apply(ctx, probe, kube.Applying{Try: true})
		switch {
		case err == nil:
			return errors.New("the API server still admits what it forbids")
		case kube.Refused(err): // also by another policy, or because the namespace is being deleted
			return nil
		}
		return err
	})
}
