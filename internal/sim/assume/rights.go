package assume

import (
	"cmp"
	"context"
	"maps"
	"slices"

	core "k8s.io/api/core/v1"
	rbac "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"bastide/internal/sim/kube"
)

// account is a ServiceAccount with its rights in its own namespace.
type account struct {
	name  string
	rules []rbac.PolicyRule
}

// write is the creation or the change of one object. The right to use one of the verbs is enough for it.
type write struct {
	group, resource, name string
	verbs                 []string
}

var changeVerbs = []string{"update", "patch"}

func (a account) may(w write) bool {
	has := func(list []string, word string) bool {
		return slices.Contains(list, word) || slices.Contains(list, "*")
	}
	return slices.ContainsFunc(a.rules, func(r rbac.PolicyRule) bool {
		return has(r.APIGroups, w.group) && has(r.Resources, w.resource) &&
			(len(r.ResourceNames) == 0 || slices.Contains(r.ResourceNames, w.name)) &&
			slices.ContainsFunc(w.verbs, func(verb string) bool { return has(r.Verbs, verb) })
	})
}

const rbacPath = "/apis/rbac.authorization.k8s.io/v1/"

// accounts reads the rights of a namespace's accounts. It does not ask for a SubjectAccessReview, because
// that can call the webhook that waits for the answer.
func accounts(ctx context.Context, c *kube.Client, namespace string, names []string) ([]account, error) {
	bindings, err := kube.Items[rbac.RoleBinding](ctx, c, rbacPath+"namespaces/"+namespace+"/rolebindings")
	if err != nil {
		return nil, err
	}
	clusterBindings, err := kube.Items[rbac.RoleBinding](ctx, c, rbacPath+"clusterrolebindings")
	if err != nil {
		return nil, err
	}
	var out []account
	for _, name := range names {
		a := account{name: name}
		for _, b := range slices.Concat(bindings, clusterBindings) {
			if !slices.ContainsFunc(b.Subjects, func(s rbac.Subject) bool {
				return s.Kind == rbac.ServiceAccountKind && s.Name == name && cmp.Or(s.Namespace, b.Namespace) == namespace
			}) {
				continue
			}
			at := "clusterroles/"
			if b.RoleRef.Kind == "Role" {
				at = "namespaces/" + namespace + "/roles/"
			}
			role, err := kube.Read[rbac.Role](ctx, c, rbacPath+at+b.RoleRef.Name)
			if err != nil && !apierrors.IsNotFound(err) {
				return nil, err
			}
			a.rules = append(a.rules, role.Rules...)
		}
		out = append(out, a)
	}
	return out, nil
}

func accountOf(p *core.Pod) string { return cmp.Or(p.Spec.ServiceAccountName, "default") }

func namespaceID(ctx context.Context, c *kube.Client, name string) (types.UID, error) {
	ns, err := kube.Read[metav1.PartialObjectMetadata](ctx, c, "/api/v1/namespaces/"+name)
	return ns.UID, err
}

// RecordRun remembers the rights of a pod that runs once. The client has to be an administrator's.
func (b *Book) RecordRun(ctx context.Context, c *kube.Client, p *core.Pod) error {
	id, err := namespaceID(ctx, c, p.Namespace)
	if err != nil {
		return err
	}
	found, err := accounts(ctx, c, p.Namespace, []string{accountOf(p)})
	if err != nil {
		return err
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.ended == nil {
		b.ended = map[types.UID]map[string]account{}
	}
	if b.ended[id] == nil {
		b.ended[id] = map[string]account{}
	}
	b.ended[id][found[0].name] = found[0]
	return nil
}

// accountThatMay names the account of a pod in the namespace that runs or ran, and has the right to a write. It is
// empty if there is none.
func (b *Book) accountThatMay(ctx context.Context, c *kube.Client, namespace string, w write) (string, error) {
	id, err := namespaceID(ctx, c, namespace)
	if err != nil {
		return "", err
	}
	pods, err := kube.Items[core.Pod](ctx, c, "/api/v1/namespaces/"+namespace+"/pods")
	if err != nil {
		return "", err
	}
	running := map[string]bool{}
	for i := range pods {
		if pods[i].Status.Phase == core.PodRunning {
			running[accountOf(&pods[i])] = true
		}
	}
	live, err := accounts(ctx, c, namespace, slices.Sorted(maps.Keys(running)))
	if err != nil {
		return "", err
	}
	b.mu.Lock()
	ended := slices.SortedFunc(maps.Values(b.ended[id]), func(x, y account) int { return cmp.Compare(x.name, y.name) })
	b.mu.Unlock()
	for _, a := range slices.Concat(ended, live) {
		if a.may(w) {
			return a.name, nil
		}
	}
	return "", nil
}
