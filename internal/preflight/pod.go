package preflight

import (
	"context"
	"errors"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/estate/iam"
	"bastide/internal/outcome/advice"
	"bastide/internal/scaleway"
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
func checkPodRights(ctx context.Context, in Input, asPod *scaleway.Cloud, key scaleway.Key) List {
	all := iam.Needed(in.Estate)
	own := slices.IndexFunc(all, func(a iam.Application) bool { return a.Name == in.Estate.Name+"-"+estate.MaintainName })
	grants, unknown := in.Cloud.Grants(ctx, key.Access.Reveal())
	return each(all[own].Sets(), func(set string) List {
		p := scaleway.ProductOfSet(set)
		writes := strings.HasSuffix(set, "FullAccess")
		if !writes && !strings.HasSuffix(set, "ReadOnly") {
			return nil
		}
		if errors.Is(asPod.Try(ctx, p), scaleway.ErrKeyDenied) || writes && unknown == nil && grants.OnlyReads(p) {
			return warn("the API key of the add-on maintain lacks "+set, "the file has changed since its policy was written",
				advice.Sayf("run `%s`", storeKey(estate.MaintainName)))
		}
		return nil
	})
}
