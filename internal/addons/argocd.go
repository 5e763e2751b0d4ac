package addons

import (
	"context"

	"bastide/internal/estate"
	"bastide/internal/kube/argocd"
)

// argoCDChart installs the least that a small cluster needs. Its Secrets are in the profile.
func argoCDChart(e *estate.Estate) charted {
	settings := []estate.Setting{
		estate.Set("configs.secret.createSecret", false, "bastide makes argocd-secret, with the admin's password"),
		estate.Set("redisSecretInit.enabled", false, "it is a Job that makes the password of Redis, which bastide makes"),
		estate.Set("dex.enabled", false, "only single sign-on needs it"),
		estate.Set("notifications.enabled", false, "it sends nothing until you configure it"),
		estate.Set("applicationSet.replicas", 0, "only ApplicationSets need it"),
	}
	return charted{estate.Chart{Name: estate.ArgoCDName, Chart: "argo-cd", Repository: "https://argoproj.github.io/argo-helm",
		Version: e.GitOps.Version, Namespace: estate.ArgoCDName,
		Values: estate.Values(settings, e.OwnValues(estate.ArgoCDName))}, settings}
}

// needed says why Argo CD cannot manage an add-on; it is empty for most.
func (l *Layer) needed(name string) string {
	for _, p := range l.Estate.Profiles() {
		switch {
		case p.Name != name:
		case p.First:
			return "nodes are not ready without it, and Argo CD starts only on ready nodes"
		case p.Name == estate.HostFirewallName:
			return "its objects change with the nodes' addresses, which git does not know"
		case p.Name == estate.TenantsName:
			return "its objects change with the file and with the database's address, which git does not know"
		case p.Name == estate.EdgeName && l.Estate.Edge.Ingress:
			return "up has to hide the Ingresses of a host before that host leaves"
		case p.Name == estate.PeopleName:
			return "up has to end the rights of a person who leaves"
		case p.Name == estate.LocalVolumesName:
			return "its objects change with the nodes, which git does not know"
		case p.Name == estate.LoginsName:
			return "it has only passwords, which do not belong in git"
		case p.Name == estate.SecretsKeyName:
			return "it is only an API key, which does not belong in git"
		case l.Estate.KeySecrets()[name] != "":
			return "its objects change with its API key and with the nodes, which git does not know"
		}
	}
	return ""
}

type noRepositoryNotice struct{}

// WithoutRepositoryNotice is the context of a caller that reports the state of the Application root itself.
func WithoutRepositoryNotice(ctx context.Context) context.Context {
	return context.WithValue(ctx, noRepositoryNotice{}, true)
}

// repositoryTrouble is why Argo CD does not apply its repository. Only the Application shows it.
func (l *Layer) repositoryTrouble(ctx context.Context) []string {
	if l.Estate.GitOps == nil || ctx.Value(noRepositoryNotice{}) != nil {
		return nil
	}
	api, err := l.API()
	if err != nil {
		return nil
	}
	defer api.Close()
	var root argocd.Application
	uri := argocd.Applications.In(estate.ArgoCDName).Named("root")
	if err := api.Get(ctx, uri, &root); err != nil {
		return nil // up installs it
	}
	var out []string
	for _, c := range root.Status.Conditions {
		if c.IsError() {
			out = append(out, "Argo CD does not apply "+l.Estate.GitOps.Repository+": "+argocd.Printable(c.Message))
		}
	}
	return out
}
