package edge

import (
	"cmp"
	"context"
	"net/url"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"
	core "k8s.io/api/core/v1"
	discovery "k8s.io/api/discovery/v1"
	networking "k8s.io/api/networking/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"bastide/internal/estate"
	"bastide/internal/estate/ingress"
	"bastide/internal/kube"
)

// routing is what leads from the hosts to their pods.
type routing struct {
	gateways   []gateway
	httpRoutes []route
	grpcRoutes []route
	ingresses  []networking.Ingress
	tenants    []core.Namespace
	endpoints  []discovery.EndpointSlice
}

// gateway is what bastide reads of a Gateway.
type gateway struct {
	Spec struct {
		Listeners []struct {
			Name          string `json:"name"`
			AllowedRoutes struct {
				Namespaces struct {
					Selector metav1.LabelSelector `json:"selector"`
				} `json:"namespaces"`
			} `json:"allowedRoutes"`
		} `json:"listeners"`
	} `json:"spec"`
}

// route is what bastide reads of an HTTPRoute or a GRPCRoute.
type route struct {
	metav1.ObjectMeta `json:"metadata"`
	Spec              struct {
		Parents   []reference `json:"parentRefs"`
		Hostnames []string    `json:"hostnames"`
		Rules     []struct {
			Backends []reference `json:"backendRefs"`
		} `json:"rules"`
	} `json:"spec"`
}

// reference names a parent or a backend of a route.
type reference struct {
	Kind      string `json:"kind"`
	Namespace string `json:"namespace"`
	Name      string `json:"name"`
	Section   string `json:"sectionName"`
	Weight    *int   `json:"weight"`
}

// read adds its calls to a group.
func (r *routing) read(ctx context.Context, group *errgroup.Group, api *kube.Client, e *estate.Estate) {
	const kinds = "/apis/gateway.networking.k8s.io/v1/"
	group.Go(listInto(ctx, api, &r.gateways, kinds+"namespaces/"+estate.EdgeNamespace+"/gateways", ""))
	group.Go(listInto(ctx, api, &r.httpRoutes, kinds+"httproutes", ""))
	group.Go(listInto(ctx, api, &r.grpcRoutes, kinds+"grpcroutes", ""))
	group.Go(listInto(ctx, api, &r.tenants, "/api/v1/namespaces", estate.TenantLabel))
	group.Go(listInto(ctx, api, &r.endpoints, "/apis/discovery.k8s.io/v1/endpointslices", ""))
	if e.Edge.Ingress {
		group.Go(listInto(ctx, api, &r.ingresses, "/apis/networking.k8s.io/v1/ingresses", ""))
	}
}

// listInto returns a call that lists objects. A kind that up has yet to install has none.
func listInto[T any](ctx context.Context, api *kube.Client, into *[]T, path, selector string) func() error {
	return func() (err error) {
		*into, err = kube.List[T](ctx, api, path, url.Values{"labelSelector": {selector}})
		if apierrors.IsNotFound(err) {
			return nil
		}
		return err
	}
}

// applied says whether the Gateway has a host, for the same namespace as the file.
func (r *routing) applied(h estate.EdgeHost) bool {
	for _, g := range r.gateways {
		for _, l := range g.Spec.Listeners {
			if l.Name == h.Name {
				return l.AllowedRoutes.Namespaces.Selector.MatchLabels[core.LabelMetadataName] == h.RouteNamespace()
			}
		}
	}
	return false
}

// backends are the Services that get a host's requests. A host can be routed without any, such as to a redirect.
func (r *routing) backends(h estate.EdgeHost) (all []types.NamespacedName, routed bool) {
	routes := r.httpRoutes
	if h.RouteNamespace() == "" {
		routes = slices.Concat(routes, r.grpcRoutes)
	}
	for _, o := range routes {
		if r.admits(h, o.Namespace) && o.serves(h.Name) {
			routed = true
			all = append(all, o.services()...)
		}
	}
	for _, o := range r.ingresses {
		if services := ingressServices(o, h.Name); len(services) > 0 && r.admits(h, o.Namespace) {
			routed = true
			all = append(all, services...)
		}
	}
	return all, routed
}

// admits says whether a namespace may have a host's application. That of the edge has only challenges and redirects.
func (r *routing) admits(h estate.EdgeHost, namespace string) bool {
	if only := h.RouteNamespace(); only != "" {
		return namespace == only
	}
	return namespace != estate.EdgeNamespace &&
		!slices.ContainsFunc(r.tenants, func(n core.Namespace) bool { return n.Name == namespace })
}

func (o route) serves(host string) bool {
	attached := slices.ContainsFunc(o.Spec.Parents, func(p reference) bool {
		return p.Name == estate.EdgeName && cmp.Or(p.Namespace, o.Namespace) == estate.EdgeNamespace &&
			cmp.Or(p.Section, host) == host
	})
	matches := func(name string) bool {
		suffix, wildcard := strings.CutPrefix(name, "*")
		return name == host || wildcard && strings.HasSuffix(host, suffix)
	}
	return attached && (len(o.Spec.Hostnames) == 0 || slices.ContainsFunc(o.Spec.Hostnames, matches))
}

func (o route) services() (all []types.NamespacedName) {
	for _, rule := range o.Spec.Rules {
		for _, b := range rule.Backends {
			if cmp.Or(b.Kind, "Service") == "Service" && (b.Weight == nil || *b.Weight > 0) {
				all = append(all, types.NamespacedName{Namespace: cmp.Or(b.Namespace, o.Namespace), Name: b.Name})
			}
		}
	}
	return all
}

func ingressServices(o networking.Ingress, host string) (all []types.NamespacedName) {
	class := o.Annotations["kubernetes.io/ingress.class"]
	if o.Spec.IngressClassName != nil {
		class = *o.Spec.IngressClassName
	}
	if class != ingress.Class || metav1.HasLabel(o.ObjectMeta, ingress.Unserved) {
		return nil
	}
	for _, rule := range o.Spec.Rules {
		if rule.Host != host || rule.HTTP == nil {
			continue
		}
		for _, path := range rule.HTTP.Paths {
			if s := path.Backend.Service; s != nil {
				all = append(all, types.NamespacedName{Namespace: o.Namespace, Name: s.Name})
			}
		}
	}
	return all
}
