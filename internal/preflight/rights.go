package preflight

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/estate/iam"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/identity"
)

// checkRights compares the policies of the user's key with what the plan changes. Scaleway has no dry run, so
// nothing is known of a key that may not read IAM.
func checkRights(ctx context.Context, in Input) (out List) {
	changes := in.changes()
	if len(changes) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	rights, err := in.Cloud.Identity().Rights(ctx, in.Cloud.Identity().AccessKey())
	if err != nil {
		return nil
	}
	for _, p := range slices.Sorted(maps.Keys(changes)) {
		if !p.OnlyReadBy(rights) {
			out = append(out, checkDeniedParts(in, p, rights)...)
			continue
		}
		// The zone may belong to another project, and the two sets of networks may overlap.
		doubt := p == scaleway.DNS || (p == scaleway.VPC && !scaleway.PrivateNetworks.OnlyReadBy(rights)) ||
			(p == scaleway.PrivateNetworks && !scaleway.VPC.OnlyReadBy(rights))
		why := fmt.Sprintf("no policy gives it %s in the project %s", p.FullAccess(), in.Estate.Scaleway.Project)
		do := giveSet(p)
		if rights.Denies(p.FullAccess()) {
			why = deniedBy(p.FullAccess(), in)
			do = liftDenial
		}
		out = append(out, refuse("your API key may not change "+changes[p], why, do).blocksIf(in.buys() && !doubt)...)
	}
	return out.local()
}

// checkDeniedParts reports deny rules for a product's finer sets. Scaleway does not say which calls these have, so only
// the plainest case blocks. A guard against deletions is in the way of no creation or change.
func checkDeniedParts(in Input, p scaleway.Product, rights identity.Rights) (out List) {
	for _, set := range slices.Compact(slices.Sorted(slices.Values(rights.Denied))) {
		switch {
		case scaleway.ProductOfSet(set) != p || strings.HasSuffix(set, "Delete"):
		case set == "InstancesServerCreate" && len(created[blueprint.Server](in.Plan)) > 0:
			out = append(out, refuse("your API key may not create servers", deniedBy(set, in), liftDenial)...)
		default:
			out = append(out, warn("your API key may lack a right for "+string(p), deniedBy(set, in), liftDenial)...)
		}
	}
	return out
}

func deniedBy(set string, in Input) string {
	return fmt.Sprintf("a rule of IAM denies it %s in the project %s", set, in.Estate.Scaleway.Project)
}

var liftDenial = advice.Say("exempt the key from that deny rule, which beats every grant")

// newOwnKey prints the commands that create an API key with all the rights that bastide needs.
var newOwnKey = advice.Bastide("iam", advice.Env, "bastide")

// giveSet advises the permission set of a product.
func giveSet(p scaleway.Product) advice.Advice {
	return advice.Sayf("give it %s, or use the key from `%s`", p.FullAccess(), newOwnKey)
}

// changes are the products that the plan changes, each with its first step.
func (in Input) changes() map[scaleway.Product]string {
	metal := map[string]bool{}
	for _, n := range in.Estate.Nodes() {
		metal[n.Name] = n.Metal != nil
	}
	out := map[scaleway.Product]string{}
	for _, a := range in.Plan.Actions {
		p := scaleway.ProductOf(a.Step, metal[a.Step.Node])
		if p != "" && out[p] == "" && (a.Op == plan.Create || a.Op == plan.Update) {
			out[p] = a.Step.ID
		}
	}
	if len(out) > 0 {
		out[scaleway.ObjectStorage] = string(blueprint.KindStore) + "/" + in.Estate.BucketName() // it has the lock
	}
	return out
}

// Unreadable lists all products of the file that the user's key may not read. A reading of the estate stops at
// the first.
func Unreadable(ctx context.Context, e *estate.Estate, c *scaleway.Cloud) List {
	var products []scaleway.Product
	for _, set := range iam.Needed(e)[0].Sets() {
		products = append(products, scaleway.ProductOfSet(set))
	}
	slices.Sort(products)
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	return each(slices.Compact(products), func(p scaleway.Product) List {
		if !errors.Is(c.Try(ctx, p), scaleway.ErrKeyDenied) {
			return nil
		}
		return refuse("your API key may not read "+string(p), "the file needs it in the project "+e.Scaleway.Project,
			giveSet(p).And(advice.Sayf("for plan, %sReadOnly is enough", p)))
	}).causedBy(problem.RightsMissing)
}
