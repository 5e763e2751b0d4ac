package cloudcontroller

import (
	"context"
	"fmt"
	"maps"
	"slices"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"bastide/internal/estate"
	"bastide/internal/sim/container"
)

const (
	finalizer  = "service.kubernetes.io/load-balancer-cleanup"
	annotation = "service.beta.kubernetes.io/scw-loadbalancer-"
)

// keepService gives a Service of type LoadBalancer its load balancer, and takes it away from
// one that is deleted or has another type now.
func (c *controller) keepService(ctx context.Context, s *core.Service) error {
	marked := slices.Contains(s.Finalizers, finalizer)
	wants := s.Spec.Type == core.ServiceTypeLoadBalancer && s.Spec.LoadBalancerClass == nil
	if !wants && !marked {
		return nil
	}
	if !wants || s.DeletionTimestamp != nil {
		if !marked {
			return nil
		}
		return c.release(ctx, s)
	}
	state := c.state(s)
	if c.balanced[string(s.UID)] == state {
		return nil
	}
	if !marked {
		c.event(ctx, s, "Service", core.EventTypeNormal, "EnsuringLoadBalancer", "Ensuring load balancer")
		if err := c.setFinalizers(ctx, s, append(slices.Clone(s.Finalizers), finalizer)); err != nil {
			return err
		}
	}
	status, err := c.balance(ctx, s)
	if c.Drill != nil && container.NotFound(err) && hadReservedAddress(s) {
		c.Drill.LoadBalancer(s.Namespace + "/" + s.Name)
		c.balanced[string(s.UID)] = state
		return nil
	}
	if err != nil {
		c.event(ctx, s, "Service", core.EventTypeWarning, "SyncLoadBalancerFailed", "Error syncing load balancer: "+err.Error())
		return err
	}
	if !equality.Semantic.DeepEqual(s.Status.LoadBalancer.Ingress, status) {
		if _, err := c.api.Services(s.Namespace).Merge(ctx, s.Name, map[string]any{
			"status": map[string]any{"loadBalancer": map[string]any{"ingress": status}}}, "status"); err != nil {
			return err
		}
	}
	c.event(ctx, s, "Service", core.EventTypeNormal, "EnsuredLoadBalancer", "Ensured load balancer")
	c.balanced[string(s.UID)] = state
	return nil
}

// hadReservedAddress says whether a Service was served at an address of the user. The edge gets a new one from bastide.
func hadReservedAddress(s *core.Service) bool {
	return s.Namespace != estate.EdgeNamespace && len(s.Status.LoadBalancer.Ingress) > 0 &&
		(len(reserved(s)) > 0 || s.Annotations[annotation+"private-ip-ids"] != "")
}

// state is what a load balancer follows: the Service, and the names and provider IDs of nodes. Like Kubernetes's
// service controller, it misses a change of a node's address.
func (c *controller) state(s *core.Service) string {
	wishes := maps.Clone(s.Annotations)
	delete(wishes, annotation+"id") // its own

	nodes := map[string]string{}
	for _, n := range c.nodes.All() {
		if !isExcluded(n) && len(c.targetsOf(n)) > 0 { // the real program waits for a new node's first address
			nodes[n.Name] = n.Spec.ProviderID
		}
	}
	return fmt.Sprint(&s.Spec, wishes, nodes)
}

func isExcluded(n *core.Node) bool {
	value, labelled := n.Labels[core.LabelNodeExcludeBalancers]
	return (labelled && value != "false") || n.DeletionTimestamp != nil
}

// targets are the addresses that get traffic.
func (c *controller) targets() []string {
	var all []string
	for _, n := range c.nodes.All() {
		if !isExcluded(n) {
			all = append(all, c.targetsOf(n)...)
		}
	}
	slices.Sort(all)
	return all
}

// targetsOf returns a node's addresses inside the private network, if there is one.
func (c *controller) targetsOf(n *core.Node) (all []string) {
	kind := core.NodeExternalIP
	if c.Env["PN_ID"] != "" {
		kind = core.NodeInternalIP
	}

	for _, a := range n.Status.Addresses {
		if a.Type == kind {
			all = append(all, a.Address)
		}
	}
	return all
}

// release deletes the load balancer of a Service, and then lets the Service go.
func (c *controller) release(ctx context.Context, s *core.Service) error {
	c.event(ctx, s, "Service", core.EventTypeNormal, "DeletingLoadBalancer", "Deleting load balancer")
	if err := c.unbalance(ctx, s); err != nil {
		return fmt.Errorf("failed to delete load balancer: %w", err)
	}
	delete(c.balanced, string(s.UID))
	rest := slices.DeleteFunc(slices.Clone(s.Finalizers), func(f string) bool { return f == finalizer })
	if err := c.setFinalizers(ctx, s, rest); err != nil && !apierrors.IsNotFound(err) {
		return err
	}
	return nil
}

func (c *controller) setFinalizers(ctx context.Context, s *core.Service, all []string) error {
	_, err := c.api.Services(s.Namespace).Merge(ctx, s.Name, map[string]any{"metadata": map[string]any{"finalizers": all}}, "status")
	return err
}

// note keeps the load balancer's ID in the Service; an empty one takes the annotation off.
func (c *controller) note(ctx context.Context, s *core.Service, id string) error {
	if s.Annotations[annotation+"id"] == id {
		return nil
	}
	var value any
	if id != "" {
		value = id
	}
	_, err := c.api.Services(s.Namespace).Merge(ctx, s.Name, map[string]any{"metadata": map[string]any{"annotations": map[string]any{annotation + "id": value}}})
	return err
}
