// Package rbac gives the objects of Kubernetes that hold the rights of people.
//
// Each right is bound to a person's own group, so that it ends when the binding is deleted. Neither role reads a
// Secret, starts a pod or runs a program in one: each of these leads to a node, and so to its configuration.
package rbac

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	admission "k8s.io/api/admissionregistration/v1"
	rbac "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"bastide/internal/estate"
)

const (
	reader   = "bastide:reader"
	operator = "bastide:operator"
	added    = "bastide:reader:added"
)

// AddToReaders is the label with which the cluster's owner adds a ClusterRole to the rights of readers and operators.
// They do not get Kubernetes's role view, because any chart can extend that.
const AddToReaders = "bastide/aggregate-to-reader"

// PersonPrefix begins each person's group, as in estate.Person.Group, and the names of their bindings.
const PersonPrefix = "bastide:person:"

// LimitsPolicy is the name of the policy that limits what an operator does with nodes and ports.
const LimitsPolicy = "bastide-operator"

// isPerson holds for a request with a person's own certificate.
const isPerson = "request.userInfo.?groups.orValue([]).exists(g, g.startsWith('" + PersonPrefix + "'))"

func rule(verbs, groups, resources string) rbac.PolicyRule {
	apiGroups := strings.Fields(groups)
	if groups == "" {
		apiGroups = []string{""}
	}
	return rbac.PolicyRule{Verbs: strings.Fields(verbs), APIGroups: apiGroups, Resources: strings.Fields(resources)}
}

const read = "get list watch"

// reads has no wildcard in the core group: "get" on nodes/proxy or pods/exec runs programs.
var reads = []rbac.PolicyRule{
	rule(read, "",
		"configmaps endpoints events limitranges namespaces nodes persistentvolumeclaims persistentvolumes pods pods/log "+
			"replicationcontrollers replicationcontrollers/scale resourcequotas serviceaccounts services */status"),
	rule(read,
		"admissionregistration.k8s.io apiextensions.k8s.io apiregistration.k8s.io apps autoscaling batch "+
			"certificates.k8s.io "+
			"coordination.k8s.io discovery.k8s.io events.k8s.io flowcontrol.apiserver.k8s.io metrics.k8s.io networking.k8s.io "+
			"node.k8s.io policy resource.k8s.io "+
			"rbac.authorization.k8s.io scheduling.k8s.io storage.k8s.io", "*"),
	rule(read,
		"acme.cert-manager.io cert-manager.io cilium.io gateway.networking.k8s.io monitoring.coreos.com "+
			"snapshot.storage.k8s.io traefik.io", "*"),
	rule(read, "argoproj.io", "applications appprojects"),
	{Verbs: []string{"get"}, NonResourceURLs: []string{"/metrics"}},
}

// operates is narrowed by the policies of limitsPolicy and restartPolicy.
var operates = []rbac.PolicyRule{
	rule("delete deletecollection", "", "pods"),
	rule("create", "", "pods/eviction"),
	rule("create get", "", "pods/portforward"),
	rule("patch update", "", "nodes"),
	rule("patch update", "apps", "deployments/scale replicasets/scale statefulsets/scale"),
	rule("patch", "apps", restartable), // not update, by which restartPolicy knows whom to limit
	rule("delete", "batch", "jobs"),
}

// Objects are those of the add-on people.
func Objects(e *estate.Estate) ([]*unstructured.Unstructured, error) {
	var roles, bindings []runtime.Object
	var readers, operators bool
	for _, p := range e.Members() {
		own := PersonPrefix + p.Name
		if len(p.Groups) > 0 {
			user := rule("impersonate", "", "users")
			groups := rule("impersonate", "", "groups")
			user.ResourceNames, groups.ResourceNames = []string{p.Name}, p.Groups
			roles = append(roles, role(own, user, groups))
			bindings = append(bindings, binding(own+":groups", own, p))
			continue
		}
		if p.Role == "" { // the add-on tenants binds them in their namespace
			continue
		}
		readers = true
		bindings = append(bindings, binding(own+":added", added, p), binding(own+":reader", reader, p))
		if p.Role == estate.PersonOperator {
			operators = true
			bindings = append(bindings, binding(own+":operator", operator, p))
		}
	}
	if readers {
		roles = append(roles, role(reader, reads...), addedRole())
	}
	if operators {
		// Objects are deleted in the reverse order, so the policies outlast the role.
		roles = slices.Concat(limitsPolicy(), restartPolicy(), roles, []runtime.Object{role(operator, operates...)})
	}
	var out []*unstructured.Unstructured
	var failed error
	for _, typed := range append(roles, bindings...) {
		fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(typed)
		delete(fields, "status")
		if fields["aggregationRule"] != nil { // Kubernetes fills in the rules
			delete(fields, "rules")
		}
		out = append(out, &unstructured.Unstructured{Object: fields})
		failed = errors.Join(failed, err)
	}
	return out, failed
}

// Stale says whether Objects has made a binding for a person to whom the file no longer gives it. A person who becomes
// an admin keeps theirs, because they lose nothing.
func Stale(e *estate.Estate, b rbac.ClusterRoleBinding) (person string, stale bool) {
	rest, own := strings.CutPrefix(b.Name, PersonPrefix)
	person, right, _ := strings.Cut(rest, ":")
	var p estate.Person
	if i := slices.IndexFunc(e.People, func(p estate.Person) bool { return p.Name == person }); i >= 0 {
		p = e.People[i]
	}
	given, known := map[string]bool{"groups": len(p.Groups) > 0, "added": p.Role != "", "reader": p.Role != "",
		"view":     p.Role != "", // of earlier versions
		"operator": p.Role == estate.PersonOperator}[right]
	sameKey := slices.ContainsFunc(b.Subjects, func(s rbac.Subject) bool { return s.Name == p.Group() })
	return person, own && known && (!sameKey || (!given && !p.Admin()))
}

// IsViewBinding says whether a ClusterRoleBinding is the one with which earlier versions gave Kubernetes's role view to
// a person who is still a reader or an operator.
func IsViewBinding(e *estate.Estate, name string) bool {
	return slices.ContainsFunc(e.People, func(p estate.Person) bool {
		return p.Role != "" && !p.Admin() && name == PersonPrefix+p.Name+":view"
	})
}

func role(name string, rules ...rbac.PolicyRule) *rbac.ClusterRole {
	return &rbac.ClusterRole{TypeMeta: metav1.TypeMeta{APIVersion: rbac.SchemeGroupVersion.String(), Kind: "ClusterRole"},
		ObjectMeta: metav1.ObjectMeta{Name: name}, Rules: rules}
}

func addedRole() *rbac.ClusterRole {
	r := role(added)
	r.AggregationRule = &rbac.AggregationRule{
		ClusterRoleSelectors: []metav1.LabelSelector{{MatchLabels: map[string]string{AddToReaders: "true"}}},
	}
	return r
}

func binding(name, role string, p estate.Person) *rbac.ClusterRoleBinding {
	return &rbac.ClusterRoleBinding{TypeMeta: metav1.TypeMeta{APIVersion: rbac.SchemeGroupVersion.String(),
		Kind: "ClusterRoleBinding"},
		ObjectMeta: metav1.ObjectMeta{Name: name},
		RoleRef:    rbac.RoleRef{APIGroup: rbac.GroupName, Kind: "ClusterRole", Name: role},
		Subjects:   []rbac.Subject{{APIGroup: rbac.GroupName, Kind: rbac.GroupKind, Name: p.Group()}}}
}

// limitsPolicy says what RBAC cannot. Labels and taints keep tenants apart, so an operator only cordons a node. The
// cluster's own programs have ports that ask for no password, so an operator forwards none of theirs. Like
// restartPolicy it lists no names, so a person who joins or leaves never has the right without the limit.
func limitsPolicy() []runtime.Object {
	var same []string
	for field := range strings.FieldsSeq(
		"metadata.?labels metadata.?annotations metadata.?finalizers metadata.?ownerReferences " +
			"spec.?taints spec.?providerID spec.?podCIDR spec.?podCIDRs") {
		same = append(same, fmt.Sprintf("object.%[1]s == oldObject.%[1]s", field))
	}
	return policyWithBinding(LimitsPolicy, admission.ValidatingAdmissionPolicySpec{
		FailurePolicy: new(admission.Fail),
		MatchConstraints: &admission.MatchResources{ResourceRules: []admission.NamedRuleWithOperations{
			operationOn(admission.Update, "", "nodes"), operationOn(admission.Connect, "", "pods/portforward")}},
		MatchConditions: []admission.MatchCondition{{Name: "operator", Expression: isPerson}},
		Validations: []admission.Validation{
			{Expression: "request.operation != 'UPDATE' || " + strings.Join(same, " && "),
				Message: "an operator may only cordon and uncordon a node", Reason: new(metav1.StatusReasonForbidden)},
			{Expression: "request.operation != 'CONNECT' || " +
				"!request.namespace.matches('^(kube-.*|bastide-.*|argocd|cert-manager)$')",
				Message: "an operator may not forward ports of the cluster's own programs",
				Reason:  new(metav1.StatusReasonForbidden)},
		}})
}

// operationOn matches an operation on some resources of an API group, which are separated by spaces.
func operationOn(op admission.OperationType, group, resources string) admission.NamedRuleWithOperations {
	return admission.NamedRuleWithOperations{RuleWithOperations: admission.RuleWithOperations{
		Operations: []admission.OperationType{op},
		Rule: admission.Rule{
			APIGroups: []string{group}, APIVersions: []string{"v1"}, Resources: strings.Fields(resources),
		},
	}}
}

// policyWithBinding is an admission policy that refuses, in the whole cluster, what its validations do not pass.
func policyWithBinding(name string, spec admission.ValidatingAdmissionPolicySpec) []runtime.Object {
	version := admission.SchemeGroupVersion.String()
	meta := metav1.ObjectMeta{Name: name}
	return []runtime.Object{
		&admission.ValidatingAdmissionPolicy{
			TypeMeta:   metav1.TypeMeta{APIVersion: version, Kind: "ValidatingAdmissionPolicy"},
			ObjectMeta: meta,
			Spec:       spec,
		},
		&admission.ValidatingAdmissionPolicyBinding{
			TypeMeta:   metav1.TypeMeta{APIVersion: version, Kind: "ValidatingAdmissionPolicyBinding"},
			ObjectMeta: meta,
			Spec: admission.ValidatingAdmissionPolicyBindingSpec{
				PolicyName:        name,
				ValidationActions: []admission.ValidationAction{admission.Deny},
			},
		},
	}
}
