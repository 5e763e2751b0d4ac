package tenant

import (
	"encoding/json"
	"fmt"
	"net/netip"
	"slices"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	utiljson "k8s.io/apimachinery/pkg/util/json"
	security "k8s.io/pod-security-admission/api"

	"bastide/internal/estate"
)

// prefix begins the names of the policies.
const prefix = "bastide-tenants"

// Objects returns the Kubernetes objects of the add-on for tenants: their namespaces, policies, quotas and roles.
// While the database's address is not known, no rule opens the database.
func Objects(e *estate.Estate, database netip.AddrPort) ([]*unstructured.Unstructured, error) {
	var all []any
	for _, name := range e.Tenants.Names() {
		all = append(all, namespaceOf(name))
	}
	for _, g := range append([]guard{podGuard(e)}, otherGuards(e)...) {
		all = append(all, g.policy(), g.binding())
	}
	for _, g := range slices.Concat(memberGuards(e), sizeGuards(e.Tenants), loginGuards(e)) {
		all = append(all, g.policy(), g.binding())
	}
	for _, g := range quotaGuards(e.Tenants) {
		all = append(all, g.policy(), g.binding())
	}
	if e.Edge.Serves() {
		for _, role := range routeRoles() {
			all = append(all, role)
		}
	}
	for _, name := range e.Tenants.Names() {
		t := e.Tenants.Of(name)
		if t.DefaultLimits != nil {
			all = append(all, limitRange(t))
		}
		if t.Quota != nil {
			all = append(all, resourceQuota(name, *t.Quota))
		}
		all = append(all, memberRole(e, name))
		if subjects := memberSubjects(e, t); len(subjects) > 0 {
			all = append(all, memberBinding(name, roleOf(name), subjects))
		}
	}
	all = append(all, memberRole(e, ""))
	if Mutates(e) {
		all = append(all, mutation(e), mutationBinding(PodPolicy))
	}
	for _, p := range networkPolicies(e, database) {
		all = append(all, p)
	}
	return toUnstructured(slices.Concat(all, customerPolicies(e), provisionerObjects(e))...)
}

func namespaceOf(name string) core.Namespace {
	return core.Namespace{TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "Namespace"},
		ObjectMeta: metav1.ObjectMeta{Name: name,
			Labels: map[string]string{estate.TenantLabel: name, security.EnforceLevelLabel: string(security.LevelBaseline)}}}
}

func toUnstructured(all ...any) ([]*unstructured.Unstructured, error) {
	var out []*unstructured.Unstructured
	for _, typed := range all {
		o := &unstructured.Unstructured{}
		text, err := json.Marshal(typed)
		if err == nil {
			err = utiljson.Unmarshal(text, &o.Object)
		}
		if err != nil {
			return nil, fmt.Errorf("write the policies for tenants: %w", err)
		}
		delete(o.Object, "status")
		if o.GetKind() == "Namespace" {
			delete(o.Object, "spec")
		}
		out = append(out, o)
	}
	return out, nil
}
