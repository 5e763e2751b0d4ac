package addons

import (
	"fmt"
	"maps"
	"slices"

	security "k8s.io/pod-security-admission/api"

	"bastide/internal/addons/object"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
)

// builtInNamespaces are those that every cluster has.
var builtInNamespaces = []string{"default", "kube-system", "kube-public", "kube-node-lease"}

// namespaceIn finds the add-on that has a Namespace, and its place among the objects.
func namespaceIn(all []addOn, name string) (*addOn, int) {
	for i, a := range all {
		if j := slices.IndexFunc(a.objects, func(o *kube.Object) bool {
			return o.GetAPIVersion() == "v1" && o.GetKind() == "Namespace" && o.GetName() == name
		}); j >= 0 {
			return &all[i], j
		}
	}
	return nil, 0
}

// addManifestNamespaces gives each entry of addons.manifests its namespace, unless the cluster or an add-on has it.
func addManifestNamespaces(e *estate.Estate, all []addOn) {
	for _, m := range e.Addons.Manifests {
		i := slices.IndexFunc(all, func(a addOn) bool { return a.name == m.Name })
		if i >= 0 && m.Namespace != "" && all[i].missing == nil {
			_ = addNamespace(all, &all[i], estate.Chart{Namespace: m.Namespace}) // only a level of Pod Security can fail
		}
	}
}

// addNamespace gives a chart its namespace, unless the cluster or an add-on has it, and labels it for Pod Security.
func addNamespace(all []addOn, own *addOn, c estate.Chart) error {
	a, i := namespaceIn(all, c.Namespace)
	if a == nil && (c.PodSecurity != "" || !slices.Contains(builtInNamespaces, c.Namespace)) {
		a, i = own, 0 // the new Namespace comes first
		a.objects = append([]*kube.Object{object.Ref{APIVersion: "v1", Kind: "Namespace", Name: c.Namespace}.Object()},
			a.objects...)
	}
	if c.PodSecurity == "" {
		return nil
	}
	labels := map[string]string{security.EnforceLevelLabel: c.PodSecurity}
	maps.Copy(labels, a.objects[i].GetLabels())
	if level := labels[security.EnforceLevelLabel]; level != c.PodSecurity {
		return &mistake{c.Name,
			outcome.Refuse(fmt.Sprintf("the chart %s has podSecurity: %s, and its namespace %s already has the level %s", c.Name,
				c.PodSecurity, c.Namespace, level),
				"a namespace has one level, from another chart's podSecurity or from the labels of its Namespace",
				"choose one level, or give the chart a namespace of its own")}
	}
	a.objects = slices.Clone(a.objects) // runs share what a chart has rendered
	a.objects[i] = a.objects[i].DeepCopy()
	a.objects[i].SetLabels(labels)
	return nil
}
