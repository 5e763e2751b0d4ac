package addons

import (
	"context"
	"fmt"
	"slices"

	"bastide/internal/addons/object"
	"bastide/internal/addons/profile"
	"bastide/internal/edge"
	"bastide/internal/estate"
	edgeingress "bastide/internal/estate/ingress"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// pathCloser renders the add-on edge again, when it is known which paths its proxy has to refuse.
type pathCloser struct {
	estate *estate.Estate
	facts  profile.Facts

	closed []edgeingress.ClosedPath // in the add-on's objects
	before []edgeingress.ClosedPath // in the cluster
}

func edgeIndex(all []addOn) int {
	return slices.IndexFunc(all, func(a addOn) bool { return a.name == estate.EdgeName })
}

func plannedRouting(e *estate.Estate, live edge.Routing, all []addOn) *edge.Routing {
	var objects []*kube.Object
	for _, a := range all {
		objects = append(objects, a.objects...)
	}
	return edge.Planned(e, live, objects)
}

// closePathsOfFile closes the paths of the add-ons' unserved Ingresses. If the proxy cannot do that, it refuses a file
// that leaves a protected path open.
func closePathsOfFile(e *estate.Estate, f profile.Facts, all []addOn) error {
	at := edgeIndex(all)
	if at < 0 || !e.Edge.Serves() {
		return nil
	}

	routing := plannedRouting(e, edge.Routing{}, all)
	if e.Edge.HasOwnRouters() {
		all[at].paths = pathCloser{estate: e, facts: f}
		return all[at].closePaths(routing.ToClose())
	}

	if open := routing.OpenPaths(); len(open) > 0 {
		return &mistake{estate.EdgeName, outcome.Refuse(open[0].String()+" would not be protected", open[0].Why(),
			"let the application ask for the login and remove the annotation, or narrow the other route; "+
				"bastide can close such a path only with Traefik, and without --providers.file in edge.traefik.args")}
	}
	return nil
}

// closePathsOfCluster returns the add-ons with an edge that also closes the paths of Ingresses from kubectl or Helm.
// Argo CD renders only the file, so an edge that it manages stays as it is.
func closePathsOfCluster(ctx context.Context, api *kube.Client, all []addOn, known inventories) ([]addOn, error) {
	at := edgeIndex(all)
	if at < 0 || all[at].paths.estate == nil {
		return all, nil
	}
	return readRouting(ctx, api, all[at].paths.estate).closePaths(all, known)
}

// routingReading has the routes and Ingresses of the cluster.
type routingReading struct {
	live *edge.Routing // nil if the edge closes no paths
	err  error
}

func readRouting(ctx context.Context, api *kube.Client, e *estate.Estate) (r routingReading) {
	if e.Edge.Serves() && e.Edge.HasOwnRouters() {
		r.live, r.err = edge.ReadRouting(ctx, api, e)
	}
	return r
}

// closePaths is closePathsOfCluster for a reading that was made earlier.
func (r routingReading) closePaths(all []addOn, known inventories) ([]addOn, error) {
	at := edgeIndex(all)
	if at < 0 || all[at].paths.estate == nil {
		return all, nil
	}
	if r.err != nil {
		return all, r.err
	}

	all = slices.Clone(all)
	all[at].paths.before = r.live.Closed()
	if known[estate.EdgeName].withArgoCD() {
		return all, nil
	}
	return all, all[at].closePaths(plannedRouting(all[at].paths.estate, *r.live, all).ToClose())
}

// closePaths replaces the objects of the edge that depend on the closed paths.
func (a *addOn) closePaths(closed []edgeingress.ClosedPath) error {
	if len(closed)+len(a.paths.closed) == 0 {
		return nil
	}

	facts := a.paths.facts
	facts.ClosedPaths = closed
	rendered, err := profile.Objects(a.paths.estate, estate.EdgeName, facts)
	if err != nil {
		return err
	}

	a.paths.closed = closed
	a.objects = slices.Clone(a.objects)
	for _, o := range rendered {
		if slices.Contains([]string{"ConfigMap", "Deployment", "DaemonSet", "Gateway"}, o.GetKind()) {
			lasting(o)
			a.objects[slices.IndexFunc(a.objects, func(old *kube.Object) bool { return old.GetKind() == o.GetKind() })] = o
		}
	}
	return nil
}

// observeClosedPaths names in the edge's step each path that the run closes or opens.
func (l *Layer) observeClosedPaths(all []addOn, out *plan.Live) {
	at := edgeIndex(all)
	o, exists := out.Steps[blueprint.ID(blueprint.KindAddOn, estate.EdgeName)]
	if at < 0 || !exists {
		return
	}

	paths := all[at].paths
	if len(paths.closed) > 0 {
		l.secondPlan.Store(true)
	}

	for _, c := range paths.closed {
		if !slices.ContainsFunc(paths.before, c.ClosedBy) {
			o.Detail.Add(plan.Line{Effects: plan.Guards,
				Text: fmt.Sprintf("%s has to answer 403, because the edge does not serve the Ingress %s", c, c.Ingress)})
		}
	}
	for _, c := range paths.before {
		if !slices.ContainsFunc(paths.closed, c.SamePath) {
			o.Detail.Add(plan.Line{Effects: plan.Guards,
				Text: fmt.Sprintf("%s need no longer be closed for the Ingress %s", c, c.Ingress)})
		}
	}
	out.Steps[o.Step] = o
}

// awaitClosedPaths holds an add-on back until the edge has closed its paths. A route for the whole host may exist
// already, and would serve them as soon as the application runs.
func (r *rollout) awaitClosedPaths(ctx context.Context) error {
	at := edgeIndex(r.all)
	builtIn := slices.ContainsFunc(r.Estate.Profiles(), func(p estate.Profile) bool { return p.Name == r.name })
	edgeMayNeedIt := builtIn || r.dependencies.dependsOn(estate.EdgeName, r.name)
	if at < 0 || edgeMayNeedIt {
		return nil
	}

	for _, o := range r.objects {
		name := object.RefOf(o).Key().Namespace + "/" + o.GetName()
		isOwn := func(c edgeingress.ClosedPath) bool { return c.Ingress == name }
		if isIngress(o) && slices.ContainsFunc(r.all[at].paths.closed, isOwn) {
			return r.awaitEdge(ctx)
		}
	}
	return nil
}
