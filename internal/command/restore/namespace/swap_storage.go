package namespace

import (
	"cmp"
	"context"
	"slices"
	"strconv"
	"strings"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"

	"bastide/internal/kube"
	"bastide/internal/kube/reclaim"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
)

// Storage is the claims of a namespace, with their volumes and their users.
type Storage struct {
	namespace string
	claims    []core.PersistentVolumeClaim
	volumes   []core.PersistentVolume
	pods      []core.Pod
	sets      []apps.StatefulSet
	quotas    []core.ResourceQuota
}

const claimsResource = "persistentvolumeclaims"

// ReadStorage reads the storage of a namespace. It refuses a namespace that does not exist.
func ReadStorage(ctx context.Context, api *kube.Client, name string) (*Storage, error) {
	live, err := findNamespace(ctx, api, name)
	if err != nil {
		return nil, err
	}

	if live == nil {
		return nil, outcome.Refuse(nothingChanged, "there is no namespace "+name,
			advice.Run(advice.Bastide("restore", advice.Env, "--namespace", name), "brings it back with its claims"))
	}

	s, err := listStorage(ctx, api, name)
	if err != nil {
		return nil, unread("the claims of "+name, err)
	}
	return s, nil
}

func listStorage(ctx context.Context, api *kube.Client, namespace string) (*Storage, error) {
	volumes, claims, err := reclaim.List(ctx, api)
	if err != nil {
		return nil, err
	}
	claims = slices.DeleteFunc(claims, func(c core.PersistentVolumeClaim) bool { return c.Namespace != namespace })

	pods, err := api.List[core.Pod](ctx, kube.In(namespace))
	if err != nil {
		return nil, err
	}

	sets, err := api.List[apps.StatefulSet](ctx, kube.In(namespace))
	if err != nil {
		return nil, err
	}

	quotas, err := api.List[core.ResourceQuota](ctx, kube.In(namespace))
	if err != nil {
		return nil, err
	}

	return &Storage{namespace: namespace, claims: claims, volumes: volumes, pods: pods, sets: sets, quotas: quotas}, nil
}

// Swapping reports whether a swap in a namespace has reserved a volume or paused an operator, and can still be
// finished.
func Swapping(ctx context.Context, api *kube.Client, name string) (bool, error) {
	live, err := api.Find(ctx, reference("v1", "Namespace", "", name))
	if err != nil {
		return false, err
	}
	if live == nil || live.GetDeletionTimestamp() != nil {
		return false, nil
	}

	reserved, err := reservedIn(ctx, api, name)
	if err != nil {
		return false, err
	}
	if len(reserved) > 0 {
		return true, nil
	}
	return hasPausedDatabase(ctx, api, name)
}

// reservedIn returns the PersistentVolumes that a swap has reserved for claims of a namespace.
func reservedIn(ctx context.Context, api *kube.Client, namespace string) ([]core.PersistentVolume, error) {
	all, err := api.List[core.PersistentVolume](ctx)
	if err != nil {
		return nil, err
	}

	return slices.DeleteFunc(all, func(v core.PersistentVolume) bool {
		return reclaim.NoteOf(&v).Claim == nil || v.Spec.ClaimRef == nil || v.Spec.ClaimRef.Namespace != namespace
	}), nil
}

// attributesOf returns the name of a claim's VolumeAttributesClass, or nil if it has none.
func attributesOf(claim core.PersistentVolumeClaimSpec) *string {
	if name := claim.VolumeAttributesClassName; name != nil && *name != "" {
		return name
	}
	return nil
}

func (s *Storage) claim(name string) *core.PersistentVolumeClaim {
	if i := slices.IndexFunc(s.claims, func(c core.PersistentVolumeClaim) bool { return c.Name == name }); i >= 0 {
		return &s.claims[i]
	}
	return nil
}

func (s *Storage) volume(name string) *core.PersistentVolume {
	if i := slices.IndexFunc(s.volumes, func(v core.PersistentVolume) bool { return v.Name == name }); i >= 0 {
		return &s.volumes[i]
	}
	return nil
}

// ClaimOf returns the claim of this namespace that a PersistentVolume has or had, or "" if there is none.
func (s *Storage) ClaimOf(volume string) string {
	v := cmp.Or(s.volume(volume), s.volume(substituteName(volume)))
	if v != nil && v.Spec.ClaimRef != nil && v.Spec.ClaimRef.Namespace == s.namespace {
		return v.Spec.ClaimRef.Name
	}
	return ""
}

// VolumeOf returns the PersistentVolume of a claim, or nil. Any claim can name any volume, so the volume must also
// refer to the claim.
func (s *Storage) VolumeOf(claim string) *core.PersistentVolume {
	if c := s.claim(claim); c != nil && s.ClaimOf(c.Spec.VolumeName) == claim {
		return s.volume(c.Spec.VolumeName)
	}
	return nil
}

// templateOf finds the StatefulSet that would create a claim of this name, and what it would ask for.
func (s *Storage) templateOf(claim string) (set string, spec core.PersistentVolumeClaimSpec) {
	for _, set := range s.sets {
		for _, template := range set.Spec.VolumeClaimTemplates {
			ordinal, ok := strings.CutPrefix(claim, template.Name+"-"+set.Name+"-")
			if !ok {
				continue
			}
			if _, err := strconv.ParseUint(ordinal, 10, 32); err == nil {
				return set.Name, template.Spec
			}
		}
	}
	return "", spec
}

// podsUsing returns the pods that keep a claim from being deleted. A pod without a node does not.
func podsUsing(pods []core.Pod, claim string) []core.Pod {
	return slices.DeleteFunc(slices.Clone(pods), func(p core.Pod) bool {
		return p.Spec.NodeName == "" || !slices.Contains(kube.LastingClaimsOf(&p), claim)
	})
}
