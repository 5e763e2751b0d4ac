package addons

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"bastide/internal/addons/object"
	"bastide/internal/addons/profile"
	"bastide/internal/addons/source"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// IsApplication reports whether an add-on is the user's own, or was before it left the file.
func IsApplication(e *estate.Estate, name string) bool {
	return !e.IsBuiltInAddOn(name) || isUsersAddOn(e, name)
}

// OnlyOfApplications reports whether an error of reading consists of mistakes in the user's own add-ons.
func OnlyOfApplications(e *estate.Estate, err error) bool {
	for ; err != nil; err = errors.Unwrap(err) {
		switch one := err.(type) { //nolint:errorlint // it walks the tree itself
		case *mistake:
			return IsApplication(e, one.addOn)
		case interface{ Unwrap() []error }:
			return !slices.ContainsFunc(one.Unwrap(), func(err error) bool { return !OnlyOfApplications(e, err) })
		}
	}
	return false
}

// readBesideApplications is read, but an unreadable application is no error: it has no objects, and says why. Unlike
// readPartially, it keeps the built-in charts, because a new node needs them.
func (l *Layer) readBesideApplications(
	ctx context.Context, f profile.Facts, known plan.Known, failedDownload error,
) ([]addOn, error) {
	e := l.Estate
	all, mistakes := readFilled(e, f)
	if firstMissing(all) == nil && failedDownload != nil {
		return nil, failedDownload
	}
	if firstMissing(all) == nil && mistakes == nil {
		return all, nil
	}

	var unknownClaims error
	// An error leaves out only the maintenance pod, below.
	f.Pod.Claimants, unknownClaims = l.claimantsOfUnread(ctx, all, known)
	if len(f.Pod.Claimants) > 0 {
		all, mistakes = readFilled(e, f)
	}
	if mistakes != nil && !OnlyOfApplications(e, mistakes) {
		return nil, mistakes
	}

	for _, a := range all {
		cause := a.missing
		if errors.Is(cause, source.ErrMissing) {
			cause = cmp.Or(failedDownload, cause)
		}
		if cause != nil && !IsApplication(e, a.name) {
			return nil, cause
		}
		leaveOut(all, a.name, cause)
	}
	if wrong, named := errors.AsType[*mistake](mistakes); named {
		leaveOut(all, wrong.addOn, wrong)
	}
	leaveOut(all, estate.MaintainName, unknownClaims)

	// The mistake of a chart has kept the reading from making these checks.
	if err := cmp.Or(checkProfiles(e, all), checkEdge(e)); err != nil {
		return nil, err
	}
	return all, l.respectUnreadControllers(ctx, all, known)
}

// respectUnreadControllers keeps the edge from becoming the default for Ingresses while an unreadable application has
// an IngressClass in the cluster.
func (l *Layer) respectUnreadControllers(ctx context.Context, all []addOn, known plan.Known) error {
	nodes, _ := known.Get(blueprint.ID(blueprint.KindKubernetesNodes, l.Estate.Name))
	if !nodes.Settled || !l.Estate.Edge.ServesIngresses() {
		return nil
	}

	listed, err := l.inventories(ctx)
	if err != nil {
		return err
	}

	isClass := func(r object.Ref) bool { return r.Kind == "IngressClass" }
	for _, a := range all {
		if a.missing != nil && slices.ContainsFunc(listed[a.name].objects, isClass) {
			dropDefaultClass(all)
		}
	}
	return nil
}

func (l *Layer) inventories(ctx context.Context) (inventories, error) {
	api, err := l.patient()
	if err != nil {
		return nil, err
	}
	defer api.Close()

	return readInventories(ctx, api)
}

// IsReady reports whether all objects are ready that the cluster has of an observed add-on.
func (l *Layer) IsReady(ctx context.Context, name string) bool {
	api, err := l.patient()
	if err != nil {
		return false
	}
	defer api.Close()

	return !slices.ContainsFunc(findAddOn(l.Wanted.all, name).objects, func(o *kube.Object) bool {
		have, err := api.Find(ctx, o)
		return err != nil || (have != nil && waitsFor(ctx, api, have) != "")
	})
}
