package addons

import (
	"fmt"
	"slices"

	"bastide/internal/addons/object"
	"bastide/internal/estate"
)

// addLoginNamespaces gives the add-on with the Secrets of database users the namespaces that neither the cluster nor
// another add-on has. It notes the tenants that get a login which they cannot use.
func addLoginNamespaces(e *estate.Estate, all []addOn) {
	i := slices.IndexFunc(all, func(a addOn) bool { return a.name == estate.LoginsName })
	if i < 0 {
		return
	}
	own := &all[i]
	for _, u := range e.Logins() {
		for _, name := range u.Namespaces {
			if has, _ := namespaceIn(all, name); has == nil && !slices.Contains(builtInNamespaces, name) {
				own.objects = slices.Insert(own.objects, 0, object.Ref{APIVersion: "v1", Kind: "Namespace", Name: name}.Object())
			}
			if t := e.Tenants; t != nil && slices.Contains(t.Names(), name) && !t.Of(name).Allows(estate.ToDatabase) {
				own.notes = append(own.notes, fmt.Sprintf("the tenant %s gets the Secret %s, but its pods cannot reach the "+
					"database; add `{to: %s}` to its list allow", name, u.SecretName(), estate.ToDatabase))
			}
		}
	}
}
