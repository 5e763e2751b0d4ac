package rekey

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/fluxcd/cli-utils/pkg/kstatus/status"
	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/kube/reason"
	"bastide/internal/outcome"
	"bastide/internal/talos/reach"
	"bastide/internal/vault"
	"bastide/internal/workload/spread"
)

// Opens proves that the secrets of this cluster layer open the Talos API of every node and every API server. It waits
// for a while, because workers get their certificates later than others.
func (c *Client) Opens(ctx context.Context) error {
	shut := make([]error, len(c.Reach.Nodes))
	return c.Reach.Until(ctx, c.Reach.Limits.Reboot, func(ctx context.Context) (bool, error) {
		reach.Each(len(c.Reach.Nodes), reach.AtOnce, func(i int) { shut[i] = c.opens(ctx, c.Reach.Nodes[i]) })
		for i, err := range shut {
			if err != nil {
				c.Reach.Note(c.Reach.Nodes[i].Name, err.Error())
				return false, nil
			}
		}
		return true, nil
	}, func(after time.Duration) error {
		for i, err := range shut {
			if err != nil {
				return outcome.Fail(fmt.Sprintf("%s does not accept the new certificates after %s", c.Reach.Nodes[i].Name, after),
					err.Error(),
					"the old ones still work; repair the node, then run the command again")
			}
		}
		return nil
	})
}

func (c *Client) opens(ctx context.Context, n estate.Node) error {
	seen, s, err := c.Reach.Visit(ctx, n)
	if s == nil {
		if err == nil {
			err = errors.New(seen.Describe())
		}
		return err
	}
	defer s.Close()
	if seen.Leaf != nil && c.Reach.Bundle.Overdue(seen.Leaf) {
		return errors.New("it still has a certificate of the old authority")
	}
	if _, err := s.Version(ctx); err != nil || n.Role != estate.RoleControlPlane {
		return err
	}
	k, err := c.Reach.ServerOf(n)
	if err != nil {
		return err
	}
	defer k.Close()
	_, err = reach.ServerVersion(ctx, k)
	return err
}

// authoritiesNote marks pods that started with certain certificate authorities.
const authoritiesNote = "bastide/authorities"

// TrustNext restarts the programs in kube-system once the cluster gives its pods the new certificate authority.
// Many read it only when they start. Talos gives pods only the one that signs, so this cannot happen earlier.
func (c *Client) TrustNext(ctx context.Context, say func(text string)) error {
	next := c.Reach.Bundle.Machine().Certs.K8s.Crt
	api, err := c.Reach.Kubernetes()
	if err != nil {
		return err
	}
	defer api.Close()
	last := "the cluster does not give the new certificate authority to pods yet"
	failed := func(after time.Duration) error {
		return outcome.Fail(fmt.Sprintf("a program in kube-system did not restart within %s", after), last,
			"repair it, then run the command again")
	}
	if err := c.Reach.Until(ctx, c.Reach.Limits.Ready, func(ctx context.Context) (bool, error) {
		var given core.ConfigMap
		if api.Get(ctx, kube.ConfigMaps.In("kube-system").Named("kube-root-ca.crt"), &given) == nil &&
			strings.Contains(given.Data["ca.crt"], strings.TrimSpace(string(next))) {
			return true, nil
		}
		return false, nil
	}, failed); err != nil {
		return err
	}
	for _, kind := range []string{"DaemonSet", "Deployment"} {
		all, err := api.ListAs[named](ctx, kube.OfKind("apps/v1", kind).In("kube-system"))
		if err != nil {
			return err
		}
		for _, item := range all {
			if err := c.restart(ctx, api, workloadObject(kind, "kube-system", item.Metadata.Name), authoritiesNote,
				vault.Digest(next)[:16], say); err != nil {
				return err
			}
		}
	}
	return nil
}

// named is an item of a list, without its content.
type named struct {
	Metadata metav1.ObjectMeta `json:"metadata"`
}

func workloadObject(kind, namespace, name string) *kube.Object {
	o := &kube.Object{}
	o.SetGroupVersionKind(schema.GroupVersionKind{Group: "apps", Version: "v1", Kind: kind})
	o.SetNamespace(namespace)
	o.SetName(name)
	return o
}

func annotatePods(ctx context.Context, api *kube.Client, o *kube.Object, note, value string) error {
	change := map[string]any{"spec": map[string]any{
		"template": map[string]any{"metadata": map[string]any{"annotations": map[string]any{note: value}}},
	}}
	return api.PatchAs(ctx, "bastide-restart",
		kube.OfKind("apps/v1", o.GetKind()).In(o.GetNamespace()).Named(o.GetName()), change)
}

// restart gives the pods of a workload an annotation, and waits until all have it. So a second call restarts nothing.
func (c *Client) restart(
	ctx context.Context, api *kube.Client, o *kube.Object, note, value string, say func(text string),
) error {
	name := o.GetName()
	namespace := o.GetNamespace()
	if err := annotatePods(ctx, api, o, note, value); err != nil {
		return err
	}
	say("restarting " + name + " in " + namespace)
	var last string
	return c.Reach.Until(ctx, c.Reach.Limits.Ready, func(ctx context.Context) (bool, error) {
		last = name + " could not be read"
		if have, err := api.Find(ctx, o); err == nil && have != nil {
			r, err := status.Compute(have)
			if err == nil && (r.Status == status.CurrentStatus || spread.LacksOnlyANode(ctx, api, have)) {
				return true, nil
			} else if err == nil {
				last = name + ": " + outcome.And(r.Message, reason.Of(ctx, api, have))
			}
		}
		say(last)
		return false, nil
	}, func(after time.Duration) error {
		return outcome.Fail(fmt.Sprintf("a program in %s did not restart within %s", namespace, after), last,
			"repair it, then run the command again")
	})
}
