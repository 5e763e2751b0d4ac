package tenant

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	admission "k8s.io/api/admissionregistration/v1"
	core "k8s.io/api/core/v1"
	rbac "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/labels"

	"bastide/internal/estate"
)

// A customer is a tenant that the file does not list. Admission cannot create objects, so whoever creates its namespace
// also creates an empty quota and empty limits. One policy fills them in, one keeps them so, and two refuse workloads
// until they are in force.

// The policies for customers. An estate has them if it has tenants.quota.
const (
	SharedQuotaPolicy = prefix + "-shared-quota" // the validating and the mutating one
	QuotaGate         = prefix + "-needs-quota"
	LimitsGate        = prefix + "-needs-limits"
)

// SharedRole is the ClusterRole of those who work in a customer's namespace.
const SharedRole = "bastide:tenant"

// CustomerManager is the field manager with which bastide writes a customer's quota and limits. With its usual one,
// managedGuard would keep the platform from applying them again.
const CustomerManager = "bastide-customers"

// LimitsLabel selects the quota and the limits among a customer's objects, for a namespace that lacks only those.
var LimitsLabel = labels.Set{"app.kubernetes.io/component": "quota"}

// Customer returns the five objects of a customer. They have no values from the file, unless Kubernetes is too old to
// fill those in. The file needs tenants.quota.
func Customer(e *estate.Estate, name string, members []rbac.Subject) ([]*unstructured.Unstructured, error) {
	quota, limits := SharedLimits(e, name)
	quota.Labels = LimitsLabel
	limits.Labels = LimitsLabel
	all, err := toUnstructured(namespaceOf(name), quota, limits, OwnNamespace(name),
		memberBinding(name, SharedRole, members))
	if err == nil && Mutates(e) {
		delete(all[1].Object, "spec")
		delete(all[2].Object, "spec")
	}
	return all, err
}

// IsCustomerBinding reports whether an object names the members of a customer.
func IsCustomerBinding(o *unstructured.Unstructured) bool {
	role, _, _ := unstructured.NestedString(o.Object, "roleRef", "name")
	return o.GetKind() == "RoleBinding" && o.GetName() == MembersName && role == SharedRole
}

// SharedLimits returns the quota and the limits that the file gives to every customer, for one of them. The file needs
// tenants.quota.
func SharedLimits(e *estate.Estate, name string) (core.ResourceQuota, core.LimitRange) {
	t := e.Tenants.Of("")
	t.Name = name
	return resourceQuota(name, *t.Quota), limitRange(t)
}

// customerPolicies returns the policies with their bindings.
func customerPolicies(e *estate.Estate) (all []any) {
	if e.Tenants.Quota == nil {
		return nil
	}
	shared := sharedQuotaGuard(e)
	all = append(all, shared.policy(), shared.binding())
	if Mutates(e) {
		all = append(all, sharedQuotaMutation(e), mutationBinding(SharedQuotaPolicy))
	}

	const empty = "; create it as `bastide render tenant` prints it, and try again"
	for _, g := range []quotaGuard{
		// Kubernetes enforces a quota from its status, which a controller writes later.
		gate(QuotaGate, "ResourceQuota", "size(dyn(params).?status.?hard.orValue({})) > 0",
			"the quota of this tenant is not in force yet"+empty),
		gate(LimitsGate, "LimitRange", "size(dyn(params).?spec.?limits.orValue([])) > 0",
			"the LimitRange of this tenant has no limits"+empty),
	} {
		binding := g.binding()
		binding.Spec.ParamRef.ParameterNotFoundAction = new(admission.DenyAction)
		all = append(all, g.policy(), binding)
	}
	return all
}

// gate judges only creations. Kubernetes looks for the parameter before any condition, so a wider policy would keep a
// namespace from being deleted once its quota is gone. It also refuses a ConfigMap of its own name, which shows in a
// complete namespace that it is in force.
func gate(name, kind, inForce, message string) quotaGuard {
	probe := writes("", "configmaps")
	probe.ResourceNames = []string{name}
	rules := []admission.NamedRuleWithOperations{
		probe, writes("", "persistentvolumeclaims", "pods", "replicationcontrollers"),
		writes("apps", "deployments", "replicasets", "statefulsets"), writes("batch", "cronjobs", "jobs"),
	}
	for i := range rules {
		rules[i].Operations = []admission.OperationType{admission.Create}
	}
	return quotaGuard{reads: kind, guard: guard{name: name, resources: rules,
		checks: []check{{"request.kind.kind != 'ConfigMap' && " + inForce, strconv.Quote(message)}}}}
}

func limitWrites(operations ...admission.OperationType) []admission.NamedRuleWithOperations {
	rule := writes("", "limitranges", "resourcequotas")
	rule.APIVersions = []string{"v1"}
	rule.ResourceNames = []string{OwnName}
	rule.Operations = append(rule.Operations, operations...)
	return []admission.NamedRuleWithOperations{rule}
}

func isUnlisted(e *estate.Estate) string {
	return "!(request.namespace in " + list(e.Tenants.Names()...) + ")"
}

// sharedQuotaGuard holds where the mutation is missing, and for deletions.
func sharedQuotaGuard(e *estate.Estate) guard {
	return guard{
		name:      SharedQuotaPolicy,
		resources: limitWrites(admission.Delete),
		only:      isUnlisted(e) + " && !" + bySystem + " && !" + clusterAdmin,
		checks: []check{
			{"request.operation != 'DELETE' || has(namespaceObject.metadata.deletionTimestamp)",
				"a tenant keeps its quota and limits; delete the namespace to remove the tenant"},
			{"request.operation == 'DELETE' || dyn(object).?spec.orValue({}) == " + sharedSpec(e),
				"the estate's file sets the quota and the limits of this tenant; " +
					"apply them as `bastide render tenant` prints them"},
			{"object == null || size(object.metadata.?ownerReferences.orValue([])) == 0",
				"Kubernetes would delete it with its owner; remove ownerReferences"},
			keepsOwnKeys(),
		},
	}
}

// sharedQuotaMutation leaves alone the values that bastide writes, because the API servers learn a moment late that the
// file has another quota, or lists the tenant.
func sharedQuotaMutation(e *estate.Estate) admission.MutatingAdmissionPolicy {
	const byBastide = `dyn(request).?options.?fieldManager.orValue('').startsWith('bastide') &&
		size(dyn(object).?spec.?hard.orValue({})) + size(dyn(object).?spec.?limits.orValue([])) > 0 && ` + clusterAdmin
	return admission.MutatingAdmissionPolicy{
		TypeMeta:   kindOf("MutatingAdmissionPolicy"),
		ObjectMeta: metav1.ObjectMeta{Name: SharedQuotaPolicy},
		Spec: admission.MutatingAdmissionPolicySpec{
			FailurePolicy:      new(admission.Fail),
			ReinvocationPolicy: admission.IfNeededReinvocationPolicy,
			MatchConstraints:   &admission.MatchResources{ResourceRules: limitWrites(), NamespaceSelector: hasTenantLabel()},
			MatchConditions: []admission.MatchCondition{
				{Name: "only", Expression: oneLine(isUnlisted(e) + " && !(" + byBastide + ")")},
			},
			Mutations: []admission.Mutation{{PatchType: admission.PatchTypeJSONPatch, JSONPatch: &admission.JSONPatch{
				Expression: "[JSONPatch{op: 'add', path: '/spec', value: " + sharedSpec(e) + "}]",
			}}},
		},
	}
}

// sharedSpec is an expression for the spec that the file gives to the request's kind.
func sharedSpec(e *estate.Estate) string {
	quota, limits := SharedLimits(e, "")
	return fmt.Sprintf("(request.kind.kind == 'ResourceQuota' ? %s : %s)", literal(quota.Spec), literal(limits.Spec))
}

// literal writes a spec in CEL.
func literal[Spec core.ResourceQuotaSpec | core.LimitRangeSpec](spec Spec) string {
	var tree any
	text, _ := json.Marshal(spec) // these types have only texts, lists and maps
	_ = json.Unmarshal(text, &tree)
	return dynamic(tree)
}

// dynamic wraps each value in dyn, because Kubernetes refuses a literal whose values have several types.
func dynamic(tree any) string {
	var parts []string
	switch value := tree.(type) {
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(value)) {
			parts = append(parts, strconv.Quote(key)+": "+dynamic(value[key]))
		}
		return "dyn({" + strings.Join(parts, ", ") + "})"
	case []any:
		for _, item := range value {
			parts = append(parts, dynamic(item))
		}
		return "dyn([" + strings.Join(parts, ", ") + "])"
	}
	return fmt.Sprintf("dyn(%q)", tree)
}
