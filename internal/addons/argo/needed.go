package argo

import (
	"context"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/kube"
)

// Needed says why Argo CD cannot manage an add-on; it is empty for most.
func Needed(e *estate.Estate, name string) string {
	for _, p := range e.Profiles() {
		switch {
		case p.Name != name:
		case p.First:
			return "nodes are not ready without it, and Argo CD starts only on ready nodes"
		case p.Name == estate.HostFirewallName:
			return "its objects change with the nodes' addresses, which git does not know"
		case p.Name == estate.TenantsName:
			return "its objects change with the file and with the database's address, which git does not know"
		case p.Name == estate.EdgeName && e.Edge.Ingress:
			return "up has to hide the Ingresses of a host before that host leaves"
		case p.Name == estate.PeopleName:
			return "up has to end the rights of a person who leaves"
		case p.Name == estate.LocalVolumesName:
			return "its objects change with the nodes, which git does not know"
		case p.Name == estate.LoginsName:
			return "it has only passwords, which do not belong in git"
		case p.Name == estate.SecretsKeyName:
			return "it is only an API key, which does not belong in git"
		case e.KeySecrets()[name] != "":
			return "its objects change with its API key and with the nodes, which git does not know"
		}
	}
	return ""
}

// neverYields says that up applies and deletes the objects of an add-on whatever Argo CD does. Those that give
// rights or access count after they have left the file too.
func neverYields(e *estate.Estate, name string) bool {
	access := []string{estate.PeopleName, estate.TenantsName, estate.HostFirewallName}
	return Needed(e, name) != "" || slices.Contains(access, name)
}

// KeptByGit says why an object that has left an add-on stays for Argo CD; it is empty for most.
func KeptByGit(
	ctx context.Context, api *kube.Client, e *estate.Estate, name string, have *kube.Object,
) (string, error) {
	if !MayHaveApplied(have) || neverYields(e, name) {
		return "", nil
	}
	apps, err := ReadApplications(ctx, api)
	if app := apps.Of(have); app != nil {
		return "the Application " + app.ID() + " has it", nil
	}
	return "", err
}
