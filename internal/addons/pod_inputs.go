package addons

import (
	"cmp"
	"slices"

	core "k8s.io/api/core/v1"
)

// podInput is a key of a Secret or a ConfigMap that a pod reads. An empty key stands for all.
type podInput struct{ kind, name, key string }

// inputsOf lists what a pod gets as variables or as files.
func inputsOf(pod core.PodSpec) (out []podInput) {
	for _, c := range slices.Concat(pod.InitContainers, pod.Containers) {
		out = append(out, variableInputs(c)...)
	}
	for _, v := range pod.Volumes {
		out = append(out, volumeInputs(v)...)
	}
	return out
}

// fixedInputsOf lists what Kubernetes does not update in a running pod: variables, and mounts with a subPath.
func fixedInputsOf(pod core.PodSpec) (out []podInput) {
	for _, c := range slices.Concat(pod.InitContainers, pod.Containers) {
		out = append(out, variableInputs(c)...)
		for _, m := range c.VolumeMounts {
			i := slices.IndexFunc(pod.Volumes, func(v core.Volume) bool { return v.Name == m.Name })
			if i < 0 || m.SubPath+m.SubPathExpr == "" {
				continue
			}

			for _, in := range volumeInputs(pod.Volumes[i]) {
				in.key = cmp.Or(in.key, m.SubPath)
				out = append(out, in)
			}
		}
	}
	return out
}

func variableInputs(c core.Container) (out []podInput) {
	for _, v := range c.Env {
		switch from := v.ValueFrom; {
		case from == nil:
		case from.SecretKeyRef != nil:
			out = append(out, podInput{"Secret", from.SecretKeyRef.Name, from.SecretKeyRef.Key})
		case from.ConfigMapKeyRef != nil:
			out = append(out, podInput{"ConfigMap", from.ConfigMapKeyRef.Name, from.ConfigMapKeyRef.Key})
		}
	}
	for _, from := range c.EnvFrom {
		switch {
		case from.SecretRef != nil:
			out = append(out, podInput{kind: "Secret", name: from.SecretRef.Name})
		case from.ConfigMapRef != nil:
			out = append(out, podInput{kind: "ConfigMap", name: from.ConfigMapRef.Name})
		}
	}
	return out
}

func volumeInputs(v core.Volume) (out []podInput) {
	add := func(kind, name string, items []core.KeyToPath) {
		if len(items) == 0 {
			out = append(out, podInput{kind: kind, name: name})
		}
		for _, item := range items {
			out = append(out, podInput{kind, name, item.Key})
		}
	}
	switch {
	case v.Secret != nil:
		add("Secret", v.Secret.SecretName, v.Secret.Items)
	case v.ConfigMap != nil:
		add("ConfigMap", v.ConfigMap.Name, v.ConfigMap.Items)
	case v.Projected != nil:
		for _, s := range v.Projected.Sources {
			if s.Secret != nil {
				add("Secret", s.Secret.Name, s.Secret.Items)
			}
			if s.ConfigMap != nil {
				add("ConfigMap", s.ConfigMap.Name, s.ConfigMap.Items)
			}
		}
	}
	return out
}
