package tenant

import (
	"strconv"
	"strings"

	admission "k8s.io/api/admissionregistration/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/estate"
)

// guard is a ValidatingAdmissionPolicy with its binding. It makes no exception for admins, because they
// install what tenants supply.
type guard struct {
	name          string
	resources     []admission.NamedRuleWithOperations
	labelOnObject bool   // the objects have the label, and not their namespaces
	everywhere    bool   // it also judges namespaces without the label
	only          string // a condition for the requests that it judges
	warns         bool   // it refuses nothing
	computed      bool   // the messages of its checks are expressions in CEL
	variables     []admission.Variable
	forEach       *admission.ParamKind // the checks have to hold with each object of this kind as params
	checks        []check
}

// check is an expression in CEL that has to hold, and what the user reads otherwise.
type check struct{ holds, message string }

// writes matches the requests that create or update the given namespaced resources of an API group.
func writes(group string, resources ...string) admission.NamedRuleWithOperations {
	return admission.NamedRuleWithOperations{RuleWithOperations: admission.RuleWithOperations{
		Operations: []admission.OperationType{admission.Create, admission.Update},
		Rule: admission.Rule{APIGroups: []string{group}, APIVersions: []string{"*"}, Resources: resources,
			Scope: new(admission.NamespacedScope)},
	}}
}

func hasTenantLabel() *metav1.LabelSelector {
	return &metav1.LabelSelector{MatchExpressions: []metav1.LabelSelectorRequirement{
		{Key: estate.TenantLabel, Operator: metav1.LabelSelectorOpExists},
	}}
}

func kindOf(kind string) metav1.TypeMeta {
	return metav1.TypeMeta{APIVersion: admission.SchemeGroupVersion.String(), Kind: kind}
}

func (g guard) policy() admission.ValidatingAdmissionPolicy {
	match := &admission.MatchResources{ResourceRules: g.resources, NamespaceSelector: hasTenantLabel()}
	if g.labelOnObject { // it matches if the old or the new object has the label
		match.NamespaceSelector = nil
		match.ObjectSelector = hasTenantLabel()
	}
	if g.everywhere {
		match.NamespaceSelector = nil
	}
	spec := admission.ValidatingAdmissionPolicySpec{FailurePolicy: new(admission.Fail), MatchConstraints: match,
		Variables: g.variables}
	spec.ParamKind = g.forEach
	if g.only != "" {
		spec.MatchConditions = []admission.MatchCondition{{Name: "only", Expression: oneLine(g.only)}}
	}
	for _, c := range g.checks {
		v := admission.Validation{Expression: oneLine(c.holds), Reason: new(metav1.StatusReasonForbidden)}
		if g.computed {
			v.MessageExpression = oneLine(c.message)
		} else {
			v.Message = c.message
		}
		spec.Validations = append(spec.Validations, v)
	}
	return admission.ValidatingAdmissionPolicy{TypeMeta: kindOf("ValidatingAdmissionPolicy"),
		ObjectMeta: metav1.ObjectMeta{Name: g.name}, Spec: spec}
}

func (g guard) binding() admission.ValidatingAdmissionPolicyBinding {
	action := admission.Deny
	if g.warns {
		action = admission.Warn
	}
	spec := admission.ValidatingAdmissionPolicyBindingSpec{
		PolicyName: g.name, ValidationActions: []admission.ValidationAction{action},
	}
	if g.forEach != nil {
		spec.ParamRef = &admission.ParamRef{
			Selector: &metav1.LabelSelector{}, ParameterNotFoundAction: new(admission.DenyAction),
		}
	}
	return admission.ValidatingAdmissionPolicyBinding{TypeMeta: kindOf("ValidatingAdmissionPolicyBinding"),
		ObjectMeta: metav1.ObjectMeta{Name: g.name}, Spec: spec}
}

func variable(name, expression string) admission.Variable {
	return admission.Variable{Name: name, Expression: oneLine(expression)}
}

func oneLine(expression string) string { return strings.Join(strings.Fields(expression), " ") }

// list writes texts as a list of CEL, which quotes as Go does.
func list(texts ...string) string {
	var quoted []string
	for _, text := range texts {
		quoted = append(quoted, strconv.Quote(text))
	}
	return "[" + strings.Join(quoted, ", ") + "]"
}

// noAnnotation returns a CEL expression that holds if an object has no new or changed annotation whose key matches
// a pattern. now and old are the expressions for the object after and before the request.
func noAnnotation(now, old, pattern string) string {
	return now + `.?metadata.?annotations.orValue({}).all(key, !key.matches(` + strconv.Quote(pattern) + `) ||
		oldObject != null && ` + old + `.?metadata.?annotations[?key] == ` + now + `.?metadata.?annotations[?key])`
}

// ciliumAnnotations change how Cilium treats an object. Some take a port out of all policies.
const ciliumAnnotations = `^io[.]cilium|^([^/]*[.])?cilium[.]io/`

// bySystem holds for the requests of Kubernetes's controllers, and of the add-ons in kube-system.
const bySystem = `(request.userInfo.username == 'system:kube-controller-manager' ||
	request.userInfo.username.startsWith('system:serviceaccount:kube-system:'))`
