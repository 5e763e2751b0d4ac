package addons

import (
	"bytes"
	"encoding/json"
	"slices"
	"strconv"

	"bastide/internal/addons/object"
	"bastide/internal/kube"
)

// DependsOn reports whether a change of one observed add-on may need the objects of another one: a kind, a webhook,
// the limits of a namespace, or an object that it names.
func (l *Layer) DependsOn(name, other string) bool {
	all := l.Wanted.all
	if dependenciesOf(l.Estate, all).dependsOn(name, other) {
		return true
	}

	provided := findAddOn(all, other).objects
	return slices.ContainsFunc(findAddOn(all, name).everything(), func(o *kube.Object) bool {
		text, _ := json.Marshal(o.Object) // it was decoded from YAML
		return slices.ContainsFunc(provided, func(p *kube.Object) bool {
			sameNamespace := object.RefOf(p).Key().Namespace == object.RefOf(o).Key().Namespace
			named := bytes.Contains(text, []byte(strconv.Quote(p.GetName())))

			switch p.GetKind() {
			case "ResourceQuota", "LimitRange":
				return sameNamespace
			case "Secret", "ConfigMap", "PersistentVolumeClaim", "ServiceAccount":
				return sameNamespace && named
			case "StorageClass", "PersistentVolume", "PriorityClass", "RuntimeClass":
				return named
			}
			return false
		})
	})
}

// UsesNamespace reports whether an observed add-on has an object in a namespace.
func (l *Layer) UsesNamespace(name, namespace string) bool {
	return slices.ContainsFunc(findAddOn(l.Wanted.all, name).everything(), func(o *kube.Object) bool {
		return o.GetNamespace() == namespace
	})
}
