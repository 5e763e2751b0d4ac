package tenants

import (
	"context"
	"slices"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	"bastide/internal/addons/object"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/words"
)

// RefuseTakenNames refuses to give anything to a tenant that somebody else has created, until an admin has marked its
// namespace. A customer called mail would otherwise get the password that the file later gives to that name. It gets
// the labelled namespaces, and the objects of add-ons.
func RefuseTakenNames(e *estate.Estate, namespaces []core.Namespace, objects []*kube.Object) error {
	if len(namespaces) == 0 {
		return nil
	}
	return refuseTaken(namespaces, estate.MentionedNamespaces(e), objects)
}

func refuseTaken(namespaces []core.Namespace, mentioned []string, objects []*kube.Object) error {
	wanted := sets.New(mentioned...)
	for _, o := range objects {
		if o.GetKind() == "Namespace" {
			wanted.Insert(o.GetName())
		}
		wanted.Insert(o.GetNamespace())
	}

	var taken []string
	for _, n := range namespaces {
		if wanted.Has(n.Name) && n.Annotations[object.Managed] == "" {
			taken = append(taken, n.Name)
		}
	}
	if len(taken) == 0 {
		return nil
	}
	slices.Sort(taken)
	return outcome.Refuse("the file names tenants that bastide has not created: "+words.FirstFew(taken, 5),
		"their members would get what the file gives to those namespaces",
		advice.Sayf("use another name in the file; or, if you mean this tenant, run `%s`", manageNamespace(taken...)))
}

// refuseTakenNames asks again when an add-on is applied, because a customer can appear at any time. A cluster without
// the gate may have such tenants from an earlier release, and they must not block its repair.
func (r Rollout) refuseTakenNames(ctx context.Context, namespaces []core.Namespace) error {
	var mentioned []string
	givesByName := slices.Contains([]string{estate.TenantsName, estate.EdgeName, estate.LocalVolumesName}, r.AddOn)
	if givesByName && r.Estate.Tenants != nil {
		mentioned = estate.MentionedNamespaces(r.Estate)
	}
	refusal := refuseTaken(namespaces, mentioned, r.Objects)
	if refusal == nil {
		return nil
	}
	if gated, err := hasGate(ctx, r.API); !gated {
		return err
	}
	return refusal
}
