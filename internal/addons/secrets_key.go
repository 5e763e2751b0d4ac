package addons

import (
	"slices"

	"bastide/internal/addons/object"
	"bastide/internal/estate"
	"bastide/internal/kube"
)

// addSecretsKeyNamespace gives the add-on of addons.secretsKey its namespace, unless the cluster or another add-on has
// it.
func addSecretsKeyNamespace(e *estate.Estate, all []addOn, first owners) {
	k := e.Addons.SecretsKey
	i := slices.IndexFunc(all, func(a addOn) bool { return a.name == estate.SecretsKeyName })
	if k == nil || i < 0 {
		return
	}
	namespace := object.Ref{APIVersion: "v1", Kind: "Namespace", Name: k.Namespace}
	if !slices.Contains(builtInNamespaces, k.Namespace) && first[namespace.Key()] == "" {
		all[i].objects = append([]*kube.Object{namespace.Object()}, all[i].objects...)
	}
}
