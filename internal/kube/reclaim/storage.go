package reclaim

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"

	"bastide/internal/kube"
)

// Storage is the bound claims of a cluster at one moment. It is not safe for concurrent use.
type Storage struct {
	api      *kube.Client
	bindings []Binding
	parents  map[parent]lookup // those that were read
}

// parent is an object whose deletion deletes another: an owner or a Namespace.
type parent struct{ apiVersion, kind, namespace, name string }

type lookup struct {
	object *kube.Object // nil if it does not exist
	err    error
}

// Read lists the claims and their volumes.
func Read(ctx context.Context, api *kube.Client) (*Storage, error) {
	all, err := list(ctx, api, func(c core.PersistentVolumeClaim) bool { return c.Spec.VolumeName != "" })
	if err != nil {
		return nil, err
	}
	return &Storage{api: api, bindings: all, parents: map[parent]lookup{}}, nil
}

func list(ctx context.Context, api *kube.Client, chosen func(core.PersistentVolumeClaim) bool) ([]Binding, error) {
	claims, err := api.List[core.PersistentVolumeClaim](ctx)
	claims = slices.DeleteFunc(claims, func(c core.PersistentVolumeClaim) bool { return !chosen(c) })
	if err != nil || len(claims) == 0 {
		return nil, err
	}

	volumes, err := api.List[core.PersistentVolume](ctx)
	return Bind(claims, volumes), err
}

func (s *Storage) where(chosen func(Binding) bool) []Binding {
	return slices.DeleteFunc(slices.Clone(s.bindings), func(b Binding) bool { return !chosen(b) })
}

// TerminatingIn returns the deleted claims of some namespaces that pods still hold.
func (s *Storage) TerminatingIn(namespaces sets.Set[string]) []Binding {
	return s.where(func(b Binding) bool { return b.Terminating() && namespaces.Has(b.Claim.Namespace) })
}

// OwnedBy returns the claims that the garbage collector may delete together with an object of the cluster. A claim
// counts if one of its owners cannot be read, because a needless Retain costs less than a lost volume.
func (s *Storage) OwnedBy(ctx context.Context, owner *kube.Object) []Binding {
	return s.where(func(b Binding) bool {
		clusterWide := owner.GetNamespace() == ""
		if !clusterWide && owner.GetNamespace() != b.Claim.Namespace {
			return false
		}

		search := ownerSearch{s, owner.GetUID(), sets.New[parent]()}
		namespace := parent{apiVersion: "v1", kind: "Namespace", name: b.Claim.Namespace}
		return search.owns(ctx, &b.Claim) || (clusterWide && search.ownsParent(ctx, namespace))
	})
}

// ownerSearch follows owner references upwards until it finds one UID.
type ownerSearch struct {
	*Storage
	wanted  types.UID
	visited sets.Set[parent] // references can form a cycle
}

func (s ownerSearch) owns(ctx context.Context, o metav1.Object) bool {
	return slices.ContainsFunc(o.GetOwnerReferences(), func(r metav1.OwnerReference) bool {
		return r.UID == s.wanted || s.ownsParent(ctx, parent{r.APIVersion, r.Kind, o.GetNamespace(), r.Name})
	})
}

func (s ownerSearch) ownsParent(ctx context.Context, p parent) bool {
	if s.visited.Has(p) {
		return false
	}
	s.visited.Insert(p)

	found := s.find(ctx, p)
	if found.err != nil {
		return !s.api.Hidden(found.err) // a reader's plan retains nothing, and should not guess
	}
	return found.object != nil && s.owns(ctx, found.object)
}

func (s *Storage) find(ctx context.Context, p parent) lookup {
	found, known := s.parents[p]
	if known {
		return found
	}

	ref := metav1.OwnerReference{APIVersion: p.apiVersion, Kind: p.kind, Name: p.name}
	found.object, found.err = kube.FindOwner(ctx, s.api, p.namespace, ref)
	s.parents[p] = found
	return found
}

// DeletesOnScaleDown reports whether a StatefulSet deletes the claims of the replicas that it removes.
func DeletesOnScaleDown(set *apps.StatefulSet) bool {
	policy := set.Spec.PersistentVolumeClaimRetentionPolicy
	return policy != nil && policy.WhenScaled == apps.DeletePersistentVolumeClaimRetentionPolicyType
}

// ScaledAway returns the claims that a StatefulSet may delete because they are outside its range of replicas.
func (s *Storage) ScaledAway(set *apps.StatefulSet) []Binding {
	if !DeletesOnScaleDown(set) {
		return nil
	}

	first := int(cmp.Or(set.Spec.Ordinals, &apps.StatefulSetOrdinals{}).Start)
	end := first + int(*cmp.Or(set.Spec.Replicas, new(int32(1))))
	return s.where(func(b Binding) bool {
		return b.Claim.Namespace == set.Namespace &&
			slices.ContainsFunc(set.Spec.VolumeClaimTemplates, func(template core.PersistentVolumeClaim) bool {
				suffix, matches := strings.CutPrefix(b.Claim.Name, template.Name+"-"+set.Name+"-")
				ordinal, err := strconv.Atoi(suffix)
				return matches && err == nil && (ordinal < first || ordinal >= end)
			})
	})
}
