package twin

import (
	"context"
	"slices"
	"strings"

	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/kube"
)

// reference is an object, or one of its keys, without which a pod does not start.
type reference struct{ kind, name, key string }

type references []reference

func (all *references) add(kind, name string, optional *bool, items ...core.KeyToPath) {
	for _, item := range append([]core.KeyToPath{{}}, items...) {
		if r := (reference{kind, name, item.Key}); (optional == nil || !*optional) && !slices.Contains(*all, r) {
			*all = append(*all, r)
		}
	}
}

func (all *references) addVolume(v core.Volume) {
	switch {
	case v.Secret != nil:
		all.add("Secret", v.Secret.SecretName, v.Secret.Optional, v.Secret.Items...)
	case v.ConfigMap != nil:
		all.add("ConfigMap", v.ConfigMap.Name, v.ConfigMap.Optional, v.ConfigMap.Items...)
	case v.PersistentVolumeClaim != nil:
		all.add("PersistentVolumeClaim", v.PersistentVolumeClaim.ClaimName, nil)
	case v.Projected != nil && !strings.HasPrefix(v.Name, "kube-api-access-"):
		for _, from := range v.Projected.Sources {
			if s := from.Secret; s != nil {
				all.add("Secret", s.Name, s.Optional, s.Items...)
			} else if m := from.ConfigMap; m != nil {
				all.add("ConfigMap", m.Name, m.Optional, m.Items...)
			}
		}
	}
}

func (all *references) addEnvironment(c core.Container) {
	for _, from := range c.EnvFrom {
		if s := from.SecretRef; s != nil {
			all.add("Secret", s.Name, s.Optional)
		} else if m := from.ConfigMapRef; m != nil {
			all.add("ConfigMap", m.Name, m.Optional)
		}
	}
	for _, variable := range c.Env {
		if variable.ValueFrom == nil {
			continue
		}
		if s := variable.ValueFrom.SecretKeyRef; s != nil {
			all.add("Secret", s.Name, s.Optional, core.KeyToPath{Key: s.Key})
		} else if m := variable.ValueFrom.ConfigMapKeyRef; m != nil {
			all.add("ConfigMap", m.Name, m.Optional, core.KeyToPath{Key: m.Key})
		}
	}
}

// missingReference names the first Secret, ConfigMap, key or claim that a pod needs and the cluster lacks.
func (c *Cluster) missingReference(ctx context.Context, p *core.Pod) (string, error) {
	var all references
	for _, v := range p.Spec.Volumes {
		all.addVolume(v)
	}
	for _, container := range slices.Concat(p.Spec.InitContainers, p.Spec.Containers) {
		all.addEnvironment(container)
	}
	for _, r := range all {
		var o struct {
			Metadata         metav1.ObjectMeta
			Data, BinaryData map[string]*string
		}
		switch err := c.api.Get(ctx, kube.OfKind("v1", r.kind).In(p.Namespace).Named(r.name), &o); {
		case apierrors.IsNotFound(err), o.Metadata.DeletionTimestamp != nil:
			return "its " + r.kind + " " + r.name + " is missing", nil
		case err != nil:
			return "", err
		case r.key != "" && o.Data[r.key] == nil && o.BinaryData[r.key] == nil:
			return "its " + r.kind + " " + r.name + " lacks the key " + r.key, nil
		}
	}
	return "", nil
}
