package rbac

import (
	"fmt"
	"strings"

	admission "k8s.io/api/admissionregistration/v1"
	core "k8s.io/api/core/v1"
	rbac "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"bastide/internal/estate"
)

// ReleasePolicy names the admission policy that limits the maintenance pod's right to patch Nodes. Without it, that
// right could move any pod to any node. So it must be in force first, and has the same probe as RestartPolicy.
const ReleasePolicy = "bastide-maintain-nodes"

const releaseRole = "bastide:maintain:nodes"

// ReleaseRights returns the objects that let the maintenance pod add one taint to dead workers, and remove it. The
// binding comes last, so that it is deleted first.
func ReleaseRights(taint core.Taint) ([]*unstructured.Unstructured, error) {
	granted := &rbac.ClusterRoleBinding{
		TypeMeta:   metav1.TypeMeta{APIVersion: rbac.SchemeGroupVersion.String(), Kind: "ClusterRoleBinding"},
		ObjectMeta: metav1.ObjectMeta{Name: releaseRole},
		RoleRef:    rbac.RoleRef{APIGroup: rbac.GroupName, Kind: "ClusterRole", Name: releaseRole},
		Subjects: []rbac.Subject{
			{Kind: rbac.ServiceAccountKind, Name: estate.MaintainPod, Namespace: metav1.NamespaceSystem},
		},
	}

	var all []*unstructured.Unstructured
	for _, o := range append(releasePolicy(taint), role(releaseRole, rule("patch", "", "nodes")), granted) {
		fields, err := runtime.DefaultUnstructuredConverter.ToUnstructured(o)
		if err != nil {
			return nil, err
		}

		delete(fields, "status")
		all = append(all, &unstructured.Unstructured{Object: fields})
	}
	return all, nil
}

func releasePolicy(taint core.Taint) []runtime.Object {
	const (
		isProbe = "request.operation == 'CREATE'"
		isPod   = "request.userInfo.username == 'system:serviceaccount:kube-system:" + estate.MaintainPod + "'"
		before  = "dyn(oldObject).spec.?taints.orValue([])"
		after   = "dyn(object).spec.?taints.orValue([])"

		isWorker = "!('node-role.kubernetes.io/control-plane' in dyn(oldObject).metadata.?labels.orValue({}))"
		isSilent = "dyn(oldObject).status.?conditions.orValue([]).exists(c, c.type == 'Ready' && c.status == 'Unknown')"
	)
	own := fmt.Sprintf("(t.key == '%s' && t.?value.orValue('') == '%s' && t.effect == '%s')",
		taint.Key, taint.Value, taint.Effect)

	onlyOwnTaint := strings.Join([]string{
		isWorker,
		sameExcept("metadata", "managedFields"),
		sameExcept("spec", "taints"),
		fmt.Sprintf("%[1]s.filter(t, !%[3]s) == %[2]s.filter(t, !%[3]s)", before, after, own),
		fmt.Sprintf("(%s || !%s.exists(t, %s))", isSilent, after, own),
	}, " && ")

	probe := operationOn(admission.Create, "", "configmaps")
	probe.ResourceNames = []string{ReleasePolicy}
	return policyWithBinding(ReleasePolicy, admission.ValidatingAdmissionPolicySpec{
		FailurePolicy: new(admission.Fail),
		MatchConstraints: &admission.MatchResources{
			ResourceRules: []admission.NamedRuleWithOperations{operationOn(admission.Update, "", "nodes"), probe},
		},
		MatchConditions: []admission.MatchCondition{{Name: "pod", Expression: isProbe + " || " + isPod}},
		Validations: []admission.Validation{{
			Expression: "request.operation == 'UPDATE' && " + onlyOwnTaint,
			Message:    "the maintenance pod may only add its out-of-service taint to a silent worker, and remove it",
			Reason:     new(metav1.StatusReasonForbidden),
		}},
	})
}
