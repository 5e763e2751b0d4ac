package assume

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"bastide/internal/sim/kube"
)

// Missing is a Secret or a ConfigMap that a pod needs.
type Missing struct {
	Kind, Namespace, Name string
	Key                   string // set if the object exists, and lacks this key
}

// orders are the kinds with which a user orders a Secret from an operator.
var orders = []struct{ kind, api, resource string }{
	{"Certificate", "cert-manager.io/v1", "certificates"},
	{"ExternalSecret", "external-secrets.io/v1", "externalsecrets"},
	{"SealedSecret", "bitnami.com/v1alpha1", "sealedsecrets"},
}

// order is an object of these kinds.
type order struct {
	Metadata struct{ Name string }
	Spec     struct {
		SecretName string
		Target     struct{ Name string }
	}
}

// Made says whether a program would have made what is missing: an object orders it from an operator, or a
// pod of the namespace that runs or ran may write it.
func (b *Book) Made(ctx context.Context, c *kube.Client, m Missing) (bool, error) {
	what := fmt.Sprintf("the %s %s/%s", m.Kind, m.Namespace, m.Name)
	d := deed{resource: strings.ToLower(m.Kind) + "s", verbs: []string{"create"}}
	verb := "create"
	if m.Key != "" {
		what = "the key " + m.Key + " of " + what
		d.name = m.Name
		d.verbs = changes
		verb = "change"
	}
	if m.Kind == "Secret" {
		for _, o := range orders {
			all, err := kube.Items[order](ctx, c, "/apis/"+o.api+"/namespaces/"+m.Namespace+"/"+o.resource)
			if err != nil && !apierrors.IsNotFound(err) {
				return false, err
			}
			for _, one := range all {
				if cmp.Or(one.Spec.SecretName, one.Spec.Target.Name, one.Metadata.Name) == m.Name {
					b.note(what, fmt.Sprintf("pods started without it, because the %s %s names it", o.kind, one.Metadata.Name))
					return true, nil
				}
			}
		}
	}
	name, err := b.doer(ctx, c, m.Namespace, d)
	if name != "" {
		b.note(what, fmt.Sprintf("pods started without it, because a pod with the account %s may %s it", name, verb))
	}
	return name != "", err
}
