package addons

import "bastide/internal/estate"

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
