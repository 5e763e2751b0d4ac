package edge

import (
	"context"
	"encoding/json"
	"slices"

	"golang.org/x/sync/errgroup"
	core "k8s.io/api/core/v1"
	networking "k8s.io/api/networking/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/estate"
	"bastide/internal/estate/ingress"
	"bastide/internal/kube"
)

// Routing is what leads from the hosts to their Services.
type Routing struct {
	edge       estate.Edge
	gateways   []gateway
	httpRoutes []route
	grpcRoutes []route
	ingresses  []networking.Ingress
	classes    []networking.IngressClass
	tenants    []string
}

// gateway is what bastide reads of a Gateway.
type gateway struct {
	metav1.ObjectMeta `json:"metadata"`
	Spec              struct {
		Listeners []listener `json:"listeners"`
	} `json:"spec"`
}

type listener struct {
	Name          string `json:"name"`
	AllowedRoutes struct {
		Namespaces struct {
			Selector metav1.LabelSelector `json:"selector"`
		} `json:"namespaces"`
	} `json:"allowedRoutes"`
}

// ReadRouting reads the routes and Ingresses of a cluster.
func ReadRouting(ctx context.Context, api *kube.Client, e *estate.Estate) (*Routing, error) {
	r := &Routing{edge: e.Edge}

	group, ctx := errgroup.WithContext(ctx)
	group.Go(listInto(ctx, api, &r.gateways, kube.Gateways.In(estate.EdgeNamespace)))
	group.Go(listInto(ctx, api, &r.httpRoutes, kube.HTTPRoutes))
	group.Go(listInto(ctx, api, &r.grpcRoutes, kube.GRPCRoutes))
	group.Go(listInto(ctx, api, &r.ingresses, kube.Ingresses))
	group.Go(listInto(ctx, api, &r.classes, kube.IngressClasses))
	group.Go(func() (err error) {
		r.tenants, err = Tenants(ctx, api, e)
		return err
	})
	return r, group.Wait()
}

// listInto returns a call that lists objects. A kind that up has yet to install has none.
func listInto[T any](ctx context.Context, api *kube.Client, into *[]T, resource kube.Resource) func() error {
	return func() (err error) {
		*into, err = api.ListAs[T](ctx, resource)
		if apierrors.IsNotFound(err) {
			return nil
		}
		return err
	}
}

// gateway returns that of the edge. It is empty before the first up.
func (r *Routing) gateway() gateway {
	for _, g := range r.gateways {
		if g.Name == estate.EdgeName {
			return g
		}
	}
	return gateway{}
}

// lostGateway says that the Gateway is gone, while the edge still has its redirect.
func (r *Routing) lostGateway() bool {
	ofEdge := func(o route) bool { return o.Namespace == estate.EdgeNamespace }
	return r.gateway().Name == "" && slices.ContainsFunc(r.httpRoutes, ofEdge)
}

func (r *Routing) listener(host string) (listener, bool) {
	for _, l := range r.gateway().Spec.Listeners {
		if l.Name == host {
			return l, true
		}
	}
	return listener{}, false
}

// applied says whether the Gateway has a host, for the same namespace as the file.
func (r *Routing) applied(h estate.EdgeHost) bool {
	l, exists := r.listener(h.Name)
	return exists && l.AllowedRoutes.Namespaces.Selector.MatchLabels[core.LabelMetadataName] == h.RouteNamespace()
}

// Closed lists the paths that the running proxies refuse.
func (r *Routing) Closed() (closed []ingress.ClosedPath) {
	if json.Unmarshal([]byte(r.gateway().Annotations[ingress.ClosedAnnotation]), &closed) != nil {
		return nil
	}
	return closed
}

// targets lists where the routes and Ingresses of the edge send a host's requests.
func (r *Routing) targets(h estate.EdgeHost) (all []target) {
	for _, o := range r.httpRoutes {
		if r.admits(h, o.Namespace) {
			all = append(all, o.targets(kindHTTPRoute, h.Name)...)
		}
	}
	for _, o := range r.grpcRoutes {
		if h.RouteNamespace() == "" && r.admits(h, o.Namespace) {
			all = append(all, o.targets(kindGRPCRoute, h.Name)...)
		}
	}
	for _, o := range r.ingresses {
		if r.serves(o) && r.admits(h, o.Namespace) {
			all = append(all, ingressTargets(o, h.Name)...)
		}
	}
	return all
}

// admits says whether a namespace may have a host's application. That of the edge has only challenges and redirects.
func (r *Routing) admits(h estate.EdgeHost, namespace string) bool {
	if only := h.RouteNamespace(); only != "" {
		return namespace == only
	}
	return namespace != estate.EdgeNamespace && !slices.Contains(r.tenants, namespace)
}

// serves says whether the proxy sees an Ingress.
func (r *Routing) serves(o networking.Ingress) bool {
	return r.edge.Ingress && classOf(o) == ingress.Class && !metav1.HasLabel(o.ObjectMeta, ingress.Unserved)
}

// hasOtherController says whether a controller besides the edge may serve an Ingress.
func (r *Routing) hasOtherController(o networking.Ingress) bool {
	return slices.ContainsFunc(r.classes, func(c networking.IngressClass) bool {
		return c.Name != ingress.Class && (classOf(o) == c.Name || classOf(o) == "")
	})
}

func classOf(o networking.Ingress) string {
	if o.Spec.IngressClassName != nil {
		return *o.Spec.IngressClassName
	}
	return o.Annotations[ingress.ClassAnnotation]
}
