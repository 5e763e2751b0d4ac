package preflight

import (
	"context"
	"errors"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/estate/iam"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/identity"
)

func checkPodImage(_ context.Context, in Input) List {
	if in.PodImage == nil {
		return nil
	}
	blocks, err := in.PodImage(in.Plan)
	return From(err).local().blocksIf(blocks)
}

// checkPodRights finds a key of maintain that is older than a product or a task of the file. Only IAM knows whether a
// key may write, and few users may ask it.
func checkPodRights(ctx context.Context, in Input, asPod *scaleway.Cloud, key identity.Key) List {
	all := iam.Needed(in.Estate)
	own := slices.IndexFunc(all, func(a iam.Application) bool { return a.Name == in.Estate.Name+"-"+estate.MaintainName })
	rights, unknown := in.Cloud.Identity().Rights(ctx, key.Access.Reveal())
	return each(all[own].Sets(), func(set string) List {
		if unknown == nil && rights.Denies(set) {
			return warn("the API key of the add-on maintain lacks "+set, deniedBy(set, in), liftDenial)
		}
		p := scaleway.ProductOfSet(set)
		writes := strings.HasSuffix(set, "FullAccess")

		lacks := writes && unknown == nil && p.OnlyReadBy(rights)
		switch {
		case p == scaleway.ObjectStorage: // it has no listing to try
			lacks = unknown == nil && !slices.ContainsFunc(rights.Grants, func(has string) bool {
				return has == set || has == p.FullAccess() || strings.HasPrefix(has, "AllProducts")
			})
		case writes || strings.HasSuffix(set, "ReadOnly"):
			lacks = lacks || errors.Is(asPod.Try(ctx, p), scaleway.ErrKeyDenied)
		}

		if lacks {
			return warn("the API key of the add-on maintain lacks "+set, "the file has changed since its policy was written",
				advice.Sayf("run `%s`", storeKey(estate.MaintainName)))
		}
		return nil
	})
}

// PodRights returns what the user has to do if the pod's API key lacks a right that the file needs.
func PodRights(ctx context.Context, in Input) (todo []string) {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()

	key, err := in.Key(ctx, estate.MaintainName, in.Estate.KeySecrets()[estate.MaintainName])
	if err != nil { // a plan that needs the key says so
		return nil
	}
	asPod, err := scaleway.As(ctx, in.API, key)
	if err != nil {
		return nil
	}

	for _, lack := range checkPodRights(ctx, in, asPod, key) {
		todo = append(todo, lack.What+", so the checks and backups that need it fail; "+lack.Advice.Text)
	}
	return todo
}

// checkPodReceivers refuses a secret that is no URL, because the pod could tell nobody of that.
func checkPodReceivers(_ context.Context, in Input) (found List) {
	m := in.Estate.Maintenance
	applied := slices.ContainsFunc(in.Plan.Actions, func(a plan.Action) bool {
		return a.Op != plan.Keep && blueprint.IsMaintainPod(a.Step)
	})
	if !applied || in.Estate.Secrets.Read == nil {
		return nil
	}
	for _, name := range (estate.Maintenance{Alerts: m.Alerts}).Variables() {
		value, known := in.Estate.Secrets.Read(name)
		if err := estate.CheckAddress(strings.TrimSpace(value)); known && err != nil {
			found = append(found, refuse("the secret "+name+" of maintenance.alerts is no URL", err.Error(),
				advice.Sayf("store the whole URL, as with `%s`", advice.Bastide("secrets", "set", advice.Env, name)))...)
		}
	}
	return found.blocksIf(!in.Restoring)
}
