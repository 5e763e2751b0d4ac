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

// secretRequestKinds are the kinds with which a user asks an operator to create a Secret.
var secretRequestKinds = []struct{ kind, api, resource string }{
	{"Certificate", "cert-manager.io/v1", "certificates"},
	{"ExternalSecret", "external-secrets.io/v1", "externalsecrets"},
	{"SealedSecret", "bitnami.com/v1alpha1", "sealedsecrets"},
}

// secretRequest has the fields in which an object of these kinds names its Secret.
type secretRequest struct {
	Metadata struct{ Name string }
	Spec     struct {
		SecretName string
		Target     struct{ Name string }
	}
}

// WouldBeCreated says whether a program would have created what is missing. That is so if an object asks an operator
// for it, or if a pod of the namespace that runs or ran may write it.
func (b *Book) WouldBeCreated(ctx context.Context, c *kube.Client, m Missing) (bool, error) {
	what := fmt.Sprintf("the %s %s/%s", m.Kind, m.Namespace, m.Name)
	w := write{resource: strings.ToLower(m.Kind) + "s", verbs: []string{"create"}}
	verb := "create"
	if m.Key != "" {
		what = "the key " + m.Key + " of " + what
		w.name = m.Name
		w.verbs = changeVerbs
		verb = "change"
	}
	if m.Kind == "Secret" {
		for _, o := range secretRequestKinds {
			all, err := kube.Items[secretRequest](ctx, c, "/apis/"+o.api+"/namespaces/"+m.Namespace+"/"+o.resource)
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
	name, err := b.accountThatMay(ctx, c, m.Namespace, w)
	if name != "" {
		b.note(what, fmt.Sprintf("pods started without it, because a pod with the account %s may %s it", name, verb))
	}
	return name != "", err
}
