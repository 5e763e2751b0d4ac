package namespace

import (
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/api/meta"

	"bastide/internal/kube"
	"bastide/internal/outcome"
)

// shortKinds are kubectl's short names for Kubernetes's own kinds. They are listed, because --print needs no cluster.
var shortKinds = map[string]string{
	"ConfigMap": "cm", "CronJob": "cj", "DaemonSet": "ds", "Deployment": "deploy", "HorizontalPodAutoscaler": "hpa",
	"Ingress": "ing", "LimitRange": "limits", "NetworkPolicy": "netpol", "PersistentVolumeClaim": "pvc", "Pod": "po",
	"PodDisruptionBudget": "pdb", "ResourceQuota": "quota", "Service": "svc", "ServiceAccount": "sa",
	"StatefulSet": "sts",
}

// CheckSelectors refuses those that are not KIND/NAME.
func CheckSelectors(selectors []string) error {
	for _, selector := range selectors {
		if kind, name, _ := strings.Cut(selector, "/"); kind == "" || name == "" || strings.Contains(name, "/") {
			return outcome.Refuse("nothing was restored", fmt.Sprintf("%q does not name an object", selector),
				"give --only a kind and a name, such as secret/mail")
		}
	}
	return nil
}

// selects reports whether KIND/NAME or KIND.GROUP/NAME names an object, as it would for kubectl.
func selects(selector string, o *kube.Object) bool {
	kindAndGroup, name, _ := strings.Cut(selector, "/")
	kind, group, hasGroup := strings.Cut(strings.ToLower(kindAndGroup), ".")
	plural, singular := meta.UnsafeGuessKindToResource(o.GroupVersionKind())
	names := []string{plural.Resource, singular.Resource, shortKinds[o.GetKind()]}
	return name == o.GetName() && slices.Contains(names, kind) && (!hasGroup || group == plural.Group)
}

// Only returns the content with only the named objects, or nil if it lacks one of them. Without a selector, it returns
// the whole.
func (c *Content) Only(selectors []string) (*Content, error) {
	if len(selectors) == 0 {
		return c, nil
	}

	for _, selector := range selectors {
		found := slices.DeleteFunc(slices.Clone(c.objects), func(o *kube.Object) bool { return !selects(selector, o) })
		switch {
		case len(found) == 0:
			return nil, nil
		case len(found) > 1:
			return nil, outcome.Refuse("nothing was restored",
				selector+" can be of these kinds: "+strings.Join(namesOf(found, kindOf), ", "),
				"give --only the kind with its group")
		}
	}

	part := Content{Snapshot: c.Snapshot, Taken: c.Taken, namespace: c.namespace, volumes: c.volumes, order: c.order,
		only: selectors}
	part.objects = slices.DeleteFunc(slices.Clone(c.objects), func(o *kube.Object) bool {
		return !slices.ContainsFunc(selectors, func(selector string) bool { return selects(selector, o) })
	})
	return &part, nil
}
