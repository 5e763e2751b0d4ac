package edge

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"bastide/internal/estate"
	"bastide/internal/estate/ingress"
	"bastide/internal/kube"
)

// Ingress is one of the cluster.
type Ingress struct {
	Object   *kube.Object
	OfTenant bool
	Refusal  string // why the edge must not serve it; set only with edge.ingress
}

func (i Ingress) String() string {
	return "Ingress " + i.Object.GetNamespace() + "/" + i.Object.GetName()
}

// URI is its path in the API.
func (i Ingress) URI() string {
	return kube.Ingresses.In(i.Object.GetNamespace()).Named(i.Object.GetName())
}

// ListIngresses reads all, and judges each by the file.
func ListIngresses(ctx context.Context, api *kube.Client, e *estate.Estate) ([]Ingress, error) {
	items, err := api.ListAs[map[string]any](ctx, kube.Ingresses)
	if err != nil || len(items) == 0 {
		return nil, err
	}
	tenants, err := Tenants(ctx, api, e)
	if err != nil {
		return nil, err
	}
	judge := ingress.NewJudge(e)
	all := make([]Ingress, len(items))
	for i, item := range items {
		o := &kube.Object{Object: item}
		all[i] = Ingress{Object: o, OfTenant: slices.Contains(tenants, o.GetNamespace())}
		if e.Edge.ServesIngresses() {
			all[i].Refusal = judge.Refusal(o, all[i].OfTenant)
		}
	}
	return all, nil
}

// Tenants lists their namespaces, also those that the file is about to label.
func Tenants(ctx context.Context, api *kube.Client, e *estate.Estate) ([]string, error) {
	names, err := listNames(ctx, api, kube.Namespaces, kube.WithLabels(estate.TenantLabel))
	if e.Tenants != nil {
		names = append(names, e.Tenants.Names()...)
	}
	return names, err
}

func listNames(ctx context.Context, api *kube.Client, r kube.Resource, filters ...kube.Filter) (names []string,
	err error) {
	items, err := api.ListAs[metav1.PartialObjectMetadata](ctx, r, filters...)
	for _, item := range items {
		names = append(names, item.Name)
	}
	return names, err
}

// IngressAdvice says how an Ingress of no class, or of another one, comes to the edge.
func IngressAdvice(e *estate.Estate) string {
	const class = "set its ingressClassName to " + ingress.Class
	switch {
	case e.Edge.ServesIngresses():
		return class
	case e.Edge.Proxy == estate.ProxyCilium:
		return "write an HTTPRoute for a host of edge.hosts"
	}
	return "set edge.ingress to true, name its host in edge.hosts, and " + class
}

// UnservedIngresses has a line for each of the first Ingresses that nothing serves, or that the edge does not serve as
// they were meant. Such an Ingress is no failure, because charts bring some that nobody wants.
func UnservedIngresses(ctx context.Context, connect func() (*kube.Client, error), e *estate.Estate) []string {
	lines, err := ReadUnservedIngresses(ctx, connect, e)
	if err != nil {
		return []string{"could not check the Ingresses: " + err.Error()}
	}
	return lines
}

// ReadUnservedIngresses returns the same lines, but a failed reading as an error.
func ReadUnservedIngresses(
	ctx context.Context, connect func() (*kube.Client, error), e *estate.Estate,
) (lines []string, _ error) {
	api, err := connect()
	if err != nil {
		return nil, err
	}
	defer api.Close()
	var classes []string
	var routing Routing
	all, err := ListIngresses(ctx, api, e)
	if len(all) > 0 {
		classes, err = listNames(ctx, api, kube.IngressClasses)
		if err == nil {
			err = listInto(ctx, api, &routing.gateways, kube.Gateways.In(estate.EdgeNamespace))()
		}
	}
	if err != nil {
		return nil, err
	}
	for _, i := range all {
		if why := i.unserved(e, classes); why != "" {
			lines = append(lines, "nothing serves the "+i.String()+": "+why+i.closedPaths(routing.Closed()))
		} else if ingress.ClassOf(i.Object) == ingress.Class {
			for _, warning := range ingress.Warnings(i.Object) {
				lines = append(lines, "the "+i.String()+" may not work as it was meant: "+warning)
			}
		}
	}
	const most = 5
	if more := len(lines) - most; more > 1 {
		lines = append(lines[:most], fmt.Sprintf("there are %d more such notes about Ingresses", more))
	}
	return lines, nil
}

func (i Ingress) unserved(e *estate.Estate, classes []string) string {
	class := ingress.ClassOf(i.Object)
	addresses, _, _ := unstructured.NestedSlice(i.Object.Object, "status", "loadBalancer", "ingress")
	addressOfEdge := slices.Equal(classes, []string{ingress.Class}) && writtenByProxy(i.Object)
	switch {
	case class == ingress.Class && slices.Contains(classes, class) && ingress.Hidden(i.Object):
		return cmp.Or(i.Refusal, "it has the label "+ingress.Unserved+"; remove that")
	case slices.Contains(classes, class), class != ingress.Class && len(addresses) > 0 && !addressOfEdge:
		return ""
	case i.Refusal != "" && ingress.Protects(i.Object.GetAnnotations()):
		return i.Refusal + "; then " + IngressAdvice(e)
	case class == "":
		return "it has no class; " + IngressAdvice(e)
	}
	return fmt.Sprintf("there is no IngressClass %.63q; %s", class, IngressAdvice(e))
}

// closedPaths returns the end of a sentence about the paths that are closed for the Ingress, or "".
func (i Ingress) closedPaths(closed []ingress.ClosedPath) string {
	var own []string
	for _, c := range closed {
		if "Ingress "+c.Ingress == i.String() {
			own = append(own, c.String())
		}
	}
	if own == nil {
		return ""
	}
	return "; the edge answers 403 for " + strings.Join(own, ", ") + " until you run up after that"
}

// writtenByProxy says that the address in an Ingress's status is from Traefik, which does not clear it when it stops
// serving the Ingress.
func writtenByProxy(o metav1.Object) bool {
	return slices.ContainsFunc(o.GetManagedFields(), func(write metav1.ManagedFieldsEntry) bool {
		return write.Manager == "traefik" && write.Subresource == "status"
	})
}
