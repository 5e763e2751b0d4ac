package edge

import (
	"cmp"
	"slices"
	"strings"

	networking "k8s.io/api/networking/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"bastide/internal/estate"
	"bastide/internal/estate/ingress"
)

const (
	kindIngress   = "Ingress"
	kindHTTPRoute = "HTTPRoute"
	kindGRPCRoute = "GRPCRoute"
)

// target is one path of a route or an Ingress, with one of its backends.
type target struct {
	kind        string
	owner       metav1.ObjectMeta
	path        ingress.Path
	conditional bool // the path alone does not decide whether a request matches

	service  types.NamespacedName // empty for a redirect, or a backend of another kind
	port     networking.ServiceBackendPort
	rejected string // why the proxy does not use it, as far as the object itself says
}

func (t target) String() string { return t.kind + " " + t.owner.Namespace + "/" + t.owner.Name }

// plain says that a request for the path itself comes to this target.
func (t target) plain() bool { return !t.conditional && t.path.Match != ingress.Pattern }

// route is what bastide reads of an HTTPRoute or a GRPCRoute.
type route struct {
	metav1.ObjectMeta `json:"metadata"`
	Spec              struct {
		Parents   []reference `json:"parentRefs"`
		Hostnames []string    `json:"hostnames"`
		Rules     []routeRule `json:"rules"`
	} `json:"spec"`
	Status struct {
		Parents []struct {
			Parent     reference          `json:"parentRef"`
			Conditions []metav1.Condition `json:"conditions"`
		} `json:"parents"`
	} `json:"status"`
}

type routeRule struct {
	Matches  []routeMatch `json:"matches"`
	Backends []reference  `json:"backendRefs"`
}

type routeMatch struct {
	Path struct {
		Type  string `json:"type"`
		Value string `json:"value"`
	} `json:"path"`
	Method  any        `json:"method"` // a text in an HTTPRoute, and an object in a GRPCRoute
	Headers []struct{} `json:"headers"`
	Query   []struct{} `json:"queryParams"`
}

// reference names a parent or a backend of a route.
type reference struct {
	Kind      string `json:"kind"`
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
	Section   string `json:"sectionName"`
	Port      int32  `json:"port"`
	Weight    *int   `json:"weight"`
}

// isListener says whether a parent of the route includes the listener of a host.
func (o route) isListener(parent reference, host string) bool {
	return parent.Name == estate.EdgeName && cmp.Or(parent.Namespace, o.Namespace) == estate.EdgeNamespace &&
		cmp.Or(parent.Section, host) == host
}

func (o route) serves(host string) bool {
	attached := slices.ContainsFunc(o.Spec.Parents, func(p reference) bool { return o.isListener(p, host) })
	matches := func(name string) bool {
		suffix, wildcard := strings.CutPrefix(name, "*")
		return name == host || (wildcard && strings.HasSuffix(host, suffix))
	}
	return attached && (len(o.Spec.Hostnames) == 0 || slices.ContainsFunc(o.Spec.Hostnames, matches))
}

// complaint returns the proxy's reason if it has found a condition of the route to be false at a host.
func (o route) complaint(host, condition string) (why string) {
	for _, p := range o.Status.Parents {
		c := meta.FindStatusCondition(p.Conditions, condition)
		if c == nil || c.ObservedGeneration != o.Generation || !o.isListener(p.Parent, host) {
			continue
		}
		if c.Status != metav1.ConditionFalse {
			return ""
		}
		why = oneLine(cmp.Or(c.Message, c.Reason))
	}
	return why
}

func (o route) targets(kind, host string) (all []target) {
	if !o.serves(host) {
		return nil
	}

	for _, rule := range o.Spec.Rules {
		backends := slices.DeleteFunc(slices.Clone(rule.Backends), func(b reference) bool {
			return b.Weight != nil && *b.Weight == 0
		})
		for _, m := range atLeastOne(rule.Matches) {
			for _, b := range atLeastOne(backends) {
				all = append(all, o.target(kind, host, m, b))
			}
		}
	}
	return all
}

// atLeastOne gives an empty list one element with the defaults.
func atLeastOne[T any](all []T) []T {
	if len(all) == 0 {
		return make([]T, 1)
	}
	return all
}

func (o route) target(kind, host string, m routeMatch, b reference) target {
	t := target{kind: kind, owner: o.ObjectMeta, rejected: o.complaint(host, "Accepted"),
		path:        ingress.Path{Text: cmp.Or(m.Path.Value, "/"), Match: ingress.Prefix},
		conditional: kind == kindGRPCRoute || m.Method != nil || len(m.Headers)+len(m.Query) > 0}

	switch m.Path.Type {
	case "Exact":
		t.path.Match = ingress.Exact
	case "RegularExpression":
		t.path.Text, t.conditional = "/", true
	}

	if b.Name == "" {
		return t
	}
	backend := types.NamespacedName{Namespace: cmp.Or(b.Namespace, o.Namespace), Name: b.Name}
	if cmp.Or(b.Kind, "Service") == "Service" {
		t.service, t.port.Number = backend, b.Port
	}

	// One condition stands for all backends of a route. Traefik's message names the one that it means.
	unresolved := o.complaint(host, "ResolvedRefs")
	onlyBackend := len(o.Spec.Rules) == 1 && len(o.Spec.Rules[0].Backends) == 1
	foreign := t.service.Namespace != o.Namespace
	if onlyBackend || (foreign && strings.Contains(unresolved, backend.String()+":")) {
		t.rejected = cmp.Or(t.rejected, unresolved)
	}
	return t
}

func ingressTargets(o networking.Ingress, host string) (all []target) {
	for _, p := range pathsAt(o, host) {
		t := target{kind: kindIngress, owner: o.ObjectMeta, path: ingress.PathOf(p)}
		if t.path.Match == ingress.Start {
			t.path.Match = ingress.Prefix // as Traefik reads it
		}

		if s := p.Backend.Service; s != nil {
			t.service, t.port = types.NamespacedName{Namespace: o.Namespace, Name: s.Name}, s.Port
		} else {
			t.rejected = "its backend is not a Service"
		}
		all = append(all, t)
	}
	return all
}

func pathsAt(o networking.Ingress, host string) (all []networking.HTTPIngressPath) {
	for _, rule := range o.Spec.Rules {
		if rule.Host == host && rule.HTTP != nil {
			all = append(all, rule.HTTP.Paths...)
		}
	}
	return all
}

func namesHost(o networking.Ingress, host string) bool {
	return slices.ContainsFunc(o.Spec.Rules, func(r networking.IngressRule) bool { return r.Host == host })
}
