package reconcile

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"time"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
)

const balancerAnnotation = "service.beta.kubernetes.io/scw-loadbalancer-"

// staleAddress returns the index of a private address that a Node has in place of its server's, or -1.
func (r *Reconciler) staleAddress(n *core.Node) int {
	current := r.addresses[n.Name]
	isCurrent := func(a core.NodeAddress) bool { return a.Address == current.String() }
	if !current.IsValid() || slices.ContainsFunc(n.Status.Addresses, isCurrent) {
		return -1
	}

	return slices.IndexFunc(n.Status.Addresses, func(a core.NodeAddress) bool {
		address, _ := netip.ParseAddr(a.Address)
		private := address.IsPrivate() || r.network.Contains(address)
		return a.Type == core.NodeInternalIP && address.Is4() && private
	})
}

// correctAddress gives a Node the address of its server. The cloud controller writes the first one that it sees into
// the load balancers, and does not follow a later change.
func (r *Reconciler) correctAddress(n *core.Node) {
	at := r.staleAddress(n)
	if at < 0 {
		return
	}

	old := n.Status.Addresses[at].Address
	current := r.addresses[n.Name].String()
	n.Status.Addresses[at].Address = current
	for name, value := range n.Annotations {
		if value == old {
			n.Annotations[name] = current
		}
	}
}

// checkAddresses compares the Nodes with their servers, and then the load balancers with the Nodes.
func (r *Reconciler) checkAddresses(ctx context.Context) (left []mismatch, err error) {
	if !r.hasController { // each kubelet then writes its own address
		return nil, nil
	}

	api, err := r.connect()
	if err != nil {
		return nil, err
	}
	defer api.Close()

	nodes, err := api.List[core.Node](ctx)
	if err != nil {
		return nil, err
	}

	var nodeAddresses []string
	for _, n := range nodes {
		if at := r.staleAddress(&n); at >= 0 && kube.NodeOf(n).Ready && !r.dead.Has(n.Name) {
			left = append(left, mismatch{advice: advice.Run(advice.Kubectl("describe", "node", n.Name), "shows its events"),
				text: fmt.Sprintf("the Node %s has the address %s, and its server %s", n.Name, n.Status.Addresses[at].Address,
					r.addresses[n.Name])})
		}
		for _, a := range n.Status.Addresses {
			nodeAddresses = append(nodeAddresses, a.Address)
		}
	}
	if len(left) > 0 {
		return left, nil
	}

	return r.checkBalancers(ctx, api, nodeAddresses)
}

// checkBalancers finds the load balancers that forward to an address which no Node has, and makes the cloud controller
// update them.
func (r *Reconciler) checkBalancers(
	ctx context.Context, api *kube.Client, nodeAddresses []string,
) (left []mismatch, _ error) {
	services, err := api.List[core.Service](ctx)
	if err != nil {
		return nil, err
	}

	for _, s := range services {
		handle := s.Annotations[balancerID]
		wasServed := s.Spec.Type == core.ServiceTypeLoadBalancer && len(s.Status.LoadBalancer.Ingress) > 0
		if handle == "" || !wasServed || s.Annotations[balancerAnnotation+"externally-managed"] != "" {
			continue
		}

		servers, err := r.cloud.BackendServers(ctx, handle)
		if err != nil {
			return nil, err
		}

		describe := advice.Run(advice.Kubectl("describe", "service", "--namespace", s.Namespace, s.Name), "shows its events")
		if len(servers) == 0 { // its address might be released, or in use elsewhere
			left = append(left, mismatch{warning: true, advice: describe,
				text: fmt.Sprintf("the load balancer of %s/%s is gone, or has no servers", s.Namespace, s.Name)})
		}

		stale := slices.IndexFunc(servers, func(address string) bool { return !slices.Contains(nodeAddresses, address) })
		if stale < 0 {
			continue
		}
		left = append(left, mismatch{advice: describe,
			text: fmt.Sprintf("the load balancer of %s/%s leads to %s, which no node has", s.Namespace, s.Name, servers[stale])})
		r.resync(ctx, api, s)
	}
	return left, nil
}

// resync changes an annotation of a Service once, after which the cloud controller sets its servers again.
func (r *Reconciler) resync(ctx context.Context, api *kube.Client, s core.Service) {
	uri := kube.Services.In(s.Namespace).Named(s.Name)
	if slices.Contains(r.resynced, uri) {
		return
	}

	change := metav1.PartialObjectMetadata{}
	change.Annotations = map[string]string{"bastide/resync": time.Now().UTC().Format(time.RFC3339)}
	if err := api.Patch(ctx, uri, change); err != nil {
		return // the next comparison tries again
	}

	r.resynced = append(r.resynced, uri)
}
