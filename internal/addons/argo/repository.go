package argo

import (
	"context"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/kube/argocd"
)

type noRepositoryNotice struct{}

// WithoutRepositoryNotice is the context of a caller that reports the state of the Application root itself.
func WithoutRepositoryNotice(ctx context.Context) context.Context {
	return context.WithValue(ctx, noRepositoryNotice{}, true)
}

// RepositoryTrouble is why Argo CD does not apply its repository. Only the Application shows it.
func RepositoryTrouble(ctx context.Context, api *kube.Client, e *estate.Estate) []string {
	if e.GitOps == nil || ctx.Value(noRepositoryNotice{}) != nil {
		return nil
	}
	var root argocd.Application
	uri := argocd.Applications.In(estate.ArgoCDName).Named("root")
	if err := api.Get(ctx, uri, &root); err != nil {
		return nil // up installs it
	}
	var out []string
	for _, c := range root.Status.Conditions {
		if c.IsError() {
			out = append(out, "Argo CD does not apply "+e.GitOps.Repository+": "+argocd.Printable(c.Message))
		}
	}
	return out
}
