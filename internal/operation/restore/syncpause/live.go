package syncpause

import (
	"cmp"
	"context"
	"slices"
	"time"

	"bastide/internal/kube"
	"bastide/internal/kube/argocd"
	"bastide/internal/outcome"
	"bastide/internal/outcome/activity"
	"bastide/internal/outcome/advice"
)

// patience is how long a restore waits for an answer of Argo CD, and for a sync that is under way.
const patience = 30 * time.Second

// ForNamespace plans for objects that are created again. claims are those of them that get their data.
func ForNamespace(ctx context.Context, api *kube.Client, name string, objects, claims []*kube.Object) (Plan, error) {
	return inCluster(ctx, api, objects, claims, func(a argocd.Application) bool { return a.Reaches(name, objects) })
}

// ForClaims plans for claims that get other volumes, or are created again. One that git has needs no pause.
func ForClaims(ctx context.Context, api *kube.Client, existing, missing []*kube.Object) (Plan, error) {
	all := slices.Concat(existing, missing)
	return inCluster(ctx, api, missing, all, func(a argocd.Application) bool {
		return (a.Prunes() || a.Deleting()) && slices.ContainsFunc(all, func(claim *kube.Object) bool {
			listing, listed := a.Listing(claim)
			return (listing.RequiresPruning || a.Deleting()) && (listed || (a.Marked(claim) && slices.Contains(missing, claim)))
		})
	})
}

func inCluster(
	ctx context.Context, api *kube.Client, created, claims []*kube.Object, concerned func(argocd.Application) bool,
) (p Plan, err error) {
	if len(created)+len(claims) == 0 {
		return p, nil
	}
	all, err := argocd.ReadTree(ctx, api)
	if err != nil && len(claims) > 0 {
		return p, outcome.CannotTell("could not read the Argo CD Applications, which might prune the restored objects", "",
			"run the command again").Because(err)
	} else if err != nil {
		p.unread = err.Error()
	}
	p.remote = len(all) == 0 && slices.ContainsFunc(slices.Concat(created, claims), tracked)
	p.applications = all.Syncers(concerned)
	if leaving := p.applications.Only(argocd.Application.Deleting); len(leaving) > 0 && len(claims) > 0 {
		return p, outcome.Refuse("nothing was restored",
			"Argo CD is deleting the Application "+leaving[0].ID()+" with its objects, and would delete the restored objects",
			advice.Sayf("wait until it is deleted, or remove it without deleting its objects: `%s`",
				advice.Kubectl("patch", "application",
					"--namespace", leaving[0].Namespace, leaving[0].Name, "--type=merge", `-p={"metadata":{"finalizers":null}}`)))
	}
	p.flux = fluxOwners(created)
	for _, claim := range claims {
		p.claims = append(p.claims, claim.GetNamespace()+"/"+claim.GetName())
	}
	return p, nil
}

// Pause can be repeated. A sync that was under way may have changed the cluster when it returns.
func (p Plan) Pause(ctx context.Context, api *kube.Client) error {
	if !p.Pauses() {
		return nil
	}
	defer activity.Begin(ctx, "pausing the Argo CD Applications")()
	if err := (argocd.Switch{API: api, Wait: patience}).Pause(ctx, p.applications, p.claims); err != nil {
		return cmp.Or[error](ctx.Err(), outcome.Fail("nothing was restored, because Argo CD could not be paused", "",
			"run the command again; if a program undoes the pause, such as the controller of ApplicationSets, "+
				"stop that first").Because(err))
	}
	return nil
}
