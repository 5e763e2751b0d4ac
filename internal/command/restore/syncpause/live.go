package syncpause

import (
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

// ForNamespace plans the pause for objects that are recreated. claims are those of them that get their data back.
func ForNamespace(ctx context.Context, api *kube.Client, name string, objects, claims []*kube.Object) (Plan, error) {
	return inCluster(ctx, api, objects, claims, func(a argocd.Application) bool { return a.Reaches(name, objects) })
}

// ForClaims plans the pause for claims that get other volumes, or are recreated. A claim that is in git needs none.
func ForClaims(ctx context.Context, api *kube.Client, existing, missing []*kube.Object) (Plan, error) {
	all := slices.Concat(existing, missing)
	return inCluster(ctx, api, missing, all, func(a argocd.Application) bool {
		if !a.Prunes() && !a.Deleting() {
			return false
		}

		return slices.ContainsFunc(all, func(claim *kube.Object) bool {
			listing, listed := a.Listing(claim)
			wouldDelete := listing.RequiresPruning || a.Deleting()
			manages := listed || (a.Marked(claim) && slices.Contains(missing, claim))
			return wouldDelete && manages
		})
	})
}

// inCluster plans the pause of the cluster's Applications that concerned selects.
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
	}
	if err != nil { // no data is at risk, so continue with what could be read
		p.unread = err.Error()
	}

	p.remote = len(all) == 0 && slices.ContainsFunc(slices.Concat(created, claims), tracked)
	p.applications = all.Syncers(concerned)
	if deleting := p.applications.Only(argocd.Application.Deleting); len(deleting) > 0 && len(claims) > 0 {
		return p, outcome.Refuse("nothing was restored",
			"Argo CD is deleting the Application "+deleting[0].ID()+" with its objects, and would delete the restored objects",
			advice.Sayf("wait until it is deleted, or remove it without deleting its objects: `%s`",
				advice.Kubectl("patch", "application",
					"--namespace", deleting[0].Namespace, deleting[0].Name, "--type=merge", `-p={"metadata":{"finalizers":null}}`)))
	}

	p.flux = fluxOwners(created)
	for _, claim := range claims {
		p.claims = append(p.claims, claim.GetNamespace()+"/"+claim.GetName())
	}
	return p, nil
}

// Pause pauses the Applications, and can be repeated. A sync that was running might have changed the cluster by the
// time it returns.
func (p Plan) Pause(ctx context.Context, api *kube.Client) error {
	if !p.Pauses() {
		return nil
	}
	defer activity.Begin(ctx, "pausing the Argo CD Applications")()

	syncing := argocd.Switch{API: api, Wait: patience}
	if err := syncing.Pause(ctx, p.applications, p.claims); err != nil {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		return outcome.Fail("nothing was restored, because Argo CD could not be paused", "",
			"run the command again; if a program undoes the pause, such as the controller of ApplicationSets, "+
				"stop that first").Because(err)
	}
	return nil
}
