package edge

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	networking "k8s.io/api/networking/v1"

	"bastide/internal/estate"
	"bastide/internal/estate/ingress"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
)

// ToClose lists the paths that the proxy has to refuse, in a fixed order. Otherwise a route with a shorter path would
// take the requests for an unserved Ingress, without its login.
func (r *Routing) ToClose() (all []ingress.ClosedPath) {
	for _, h := range r.edge.NamedHosts() {
		for _, o := range r.unservedAt(h) {
			all = append(all, r.pathsToClose(h, o)...)
		}
	}

	slices.SortFunc(all, func(a, b ingress.ClosedPath) int {
		return cmp.Or(cmp.Compare(a.Host, b.Host), comparePaths(a.Path, b.Path), cmp.Compare(a.Ingress, b.Ingress))
	})
	return all
}

func comparePaths(a, b ingress.Path) int {
	return cmp.Or(cmp.Compare(a.Text, b.Text), cmp.Compare(a.Match, b.Match))
}

// unservedAt lists the Ingresses for a host that the proxy does not see. Only a namespace that may use the host
// counts, so that nobody can close another's site.
func (r *Routing) unservedAt(h estate.EdgeHost) (all []networking.Ingress) {
	for _, o := range r.ingresses {
		if r.admits(h, o.Namespace) && !r.serves(o) && (namesHost(o, h.Name) || len(r.wildcardPaths(h, o)) > 0) {
			all = append(all, o)
		}
	}
	return all
}

// wildcardPaths lists the protected paths of rules for many hosts. They count for a host that leads to their Service.
func (r *Routing) wildcardPaths(h estate.EdgeHost, o networking.Ingress) (all []networking.HTTPIngressPath) {
	_, domain, _ := strings.Cut(h.Name, ".")
	paths := slices.Concat(pathsAt(o, ""), pathsAt(o, "*."+domain))
	if len(o.Spec.Rules) == 0 && o.Spec.DefaultBackend != nil {
		paths = append(paths, networking.HTTPIngressPath{Backend: *o.Spec.DefaultBackend})
	}
	if len(paths) == 0 || !ingress.Protects(o.Annotations) {
		return nil
	}

	targets := r.targets(h)
	for _, p := range paths {
		sameService := func(t target) bool {
			return t.service.Namespace == o.Namespace && t.service.Name == p.Backend.Service.Name
		}
		if p.Backend.Service != nil && slices.ContainsFunc(targets, sameService) {
			all = append(all, p)
		}
	}
	return all
}

// claimedPaths lists the paths of a host that an Ingress would take at another controller.
func (r *Routing) claimedPaths(h estate.EdgeHost, o networking.Ingress) (all []ingress.Path) {
	paths := slices.Concat(pathsAt(o, h.Name), r.wildcardPaths(h, o))
	if o.Spec.DefaultBackend != nil {
		paths = atLeastOne(paths)
	}

	for _, p := range paths {
		all = append(all, ingress.Expand(p)...)
	}
	return all
}

func (r *Routing) pathsToClose(h estate.EdgeHost, o networking.Ingress) (all []ingress.ClosedPath) {
	protects := ingress.Protects(o.Annotations)
	if !protects && (r.hasOtherController(o) || !r.edge.Ingress) {
		return nil
	}

	served := r.servedPaths(h)
	for _, path := range r.claimedPaths(h, o) {
		// A route for the very same path replaces an Ingress that protects nothing, as after a move to the edge.
		hasSuccessor := slices.ContainsFunc(served, func(s ingress.Path) bool {
			return s.Trimmed() == path.Trimmed() && !s.Narrows(path)
		})
		if !protects && (hasSuccessor || path.Trimmed() == "") {
			continue
		}

		c := ingress.ClosedPath{Host: h.Name, Path: path, Ingress: o.Namespace + "/" + o.Name}
		if !protects || path.Match != ingress.Pattern { // a pattern can mean a part of a narrower path
			c.Except = slices.DeleteFunc(slices.Clone(served), func(s ingress.Path) bool { return !s.Narrows(path) })
		}
		all = append(all, c)
	}
	return all
}

// servedPaths lists the paths whose requests all go to a route or an Ingress of the edge.
func (r *Routing) servedPaths(h estate.EdgeHost) (all []ingress.Path) {
	for _, t := range r.targets(h) {
		if t.plain() {
			all = append(all, t.path)
		}
	}
	slices.SortFunc(all, comparePaths)
	return slices.Compact(all)
}

// OpenPath is a path that an Ingress wants to protect, while a route of the edge serves it to everybody.
type OpenPath struct {
	ingress.ClosedPath
	Route     string // its kind and name
	namespace string // of the Ingress
}

// OpenPaths lists the first such path of each Ingress and host.
func (r *Routing) OpenPaths() (all []OpenPath) {
	for _, h := range r.edge.NamedHosts() {
		for _, o := range r.unservedAt(h) {
			if open, found := r.firstOpenPath(h, o); found {
				all = append(all, open)
			}
		}
	}
	return all
}

func (r *Routing) firstOpenPath(h estate.EdgeHost, o networking.Ingress) (OpenPath, bool) {
	if !ingress.Protects(o.Annotations) {
		return OpenPath{}, false
	}

	closed := r.Closed()
	targets := r.targets(h)
	for _, c := range r.pathsToClose(h, o) {
		at := slices.IndexFunc(targets, func(t target) bool {
			overlaps := t.path.Covers(c.Path.Text) || c.Path.Covers(t.path.Text)
			return overlaps && t.service.Name != "" && t.path.Match != ingress.Pattern && !slices.Contains(c.Except, t.path)
		})
		if at >= 0 && !slices.ContainsFunc(closed, c.ClosedBy) {
			return OpenPath{c, targets[at].String(), o.Namespace}, true
		}
	}
	return OpenPath{}, false
}

// Why says how the path comes to be open.
func (p OpenPath) Why() string {
	return fmt.Sprintf("the Ingress %s asks for a login, an address list or other code, but the %s takes its requests",
		p.Ingress, p.Route)
}

// checkProtectedPaths reports the open paths. That of a tenant is the tenant's to mend, so it is no failure.
func (r *Report) checkProtectedPaths(routing *Routing) {
	const byHand = "let the application ask for the login and remove the annotation, or narrow the other route"
	for _, open := range routing.OpenPaths() {
		p := problem.Problem{Cause: problem.PathOpen, Subject: open.String(), What: open.String() + " is not protected",
			Why: open.Why(), Advice: advice.Say(byHand)}

		ofTenant := slices.Contains(routing.tenants, open.namespace)
		if routing.edge.HasOwnRouters() && !ofTenant {
			p.Advice = advice.Sayf("`%s` closes the path, unless Argo CD manages the edge; or %s", advice.Up(), byHand)
		}
		if _, exists := routing.listener(open.Host); exists {
			r.add(p, !ofTenant)
		}
	}
}
