package talos

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"

	"github.com/siderolabs/talos/pkg/machinery/resources/k8s"
	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/talos/config"
	"bastide/internal/talos/reach"
)

// Importable refuses a cluster that the file does not describe, after Observe. Nodes in maintenance mode
// have nothing to lose.
func (c *Cluster) Importable(ctx context.Context) error {
	seen := c.observed
	if err := unread(seen.sights); err != nil {
		return err
	}
	configured := slices.DeleteFunc(slices.Clone(seen.sights), func(s sight) bool { return s.contact.State != reach.Ours })
	for _, s := range configured {
		if err := c.checkName(ctx, s); err != nil {
			return err
		}
		if err := c.renderer.Importable(s.node, s.holding.Active); err != nil {
			return err
		}
	}
	if len(configured) > 0 && len(seen.known) == 0 {
		return outcome.CannotTell("the cluster does not say which nodes it has", "etcd or the Kubernetes API does not answer",
			"repair the cluster, then run the command again")
	}
	const add = "add it to names under %s and raise count, or remove it from the cluster"
	if others := seen.health.Members.Strangers(); len(others) > 0 {
		return outcome.Refuse("the file lacks the etcd member "+others[0].Name, "bastide's firewall would shut it out of the quorum", fmt.Sprintf(add, "controlPlane"))
	}
	for _, k := range seen.known {
		if _, ok := c.Reach.Node(k.Name); !ok {
			return outcome.Refuse("the file lacks the node "+k.Name, "bastide manages all nodes of a cluster", fmt.Sprintf(add, "a pool"))
		}
	}
	if len(configured) == 0 {
		return nil
	}

	api, err := c.Reach.Kubernetes()
	if err != nil {
		return err
	}
	defer api.Close()
	return cmp.Or(checkPodRange(ctx, api, c.estate.Network.Pods.Prefix), checkCiliumPorts(ctx, api, c.renderer))
}

// checkCiliumPorts refuses a firewall that would block the tunnel of a running Cilium.
func checkCiliumPorts(ctx context.Context, api *kube.Client, r *config.Renderer) error {
	var settings core.ConfigMap
	err := api.Get(ctx, kube.ConfigMaps.In("kube-system").Named("cilium-config"), &settings)
	if apierrors.IsNotFound(err) {
		return nil
	} else if err != nil {
		return outcome.CannotTell("could not read Cilium's settings", "", "run the command again").Because(err)
	}
	return r.RefuseBlockedTunnel(settings.Data)
}

// checkPodRange refuses a network plug-in with a range of its own, such as Cilium's default pool. The firewall that the
// first up brings would take its pods for strangers.
func checkPodRange(ctx context.Context, api *kube.Client, podRange netip.Prefix) error {
	pods, err := api.List[core.Pod](ctx)
	if err != nil {
		return outcome.CannotTell("could not read the cluster's pods", "", "run the command again").Because(err)
	}

	for _, p := range pods {
		address, _ := netip.ParseAddr(p.Status.PodIP) // a pod that waits has none
		if !address.Is4() || p.Spec.HostNetwork || kube.Finished(p) || podRange.Contains(address) {
			continue
		}
		return outcome.Refuse(
			fmt.Sprintf("the pod %s/%s has the address %s, outside network.pods, %s", p.Namespace, p.Name, address, podRange),
			"behind bastide's firewall, such pods would lose DNS and their node's ports",
			"first let the network plug-in use that range, as Cilium does with ipam.mode=kubernetes, and restart the pods")
	}
	return nil
}

// checkName asks a node for its name, which may come from its configuration, from Scaleway or from DHCP.
func (c *Cluster) checkName(ctx context.Context, seen sight) error {
	s, err := c.Reach.Open(seen.node)
	if err != nil {
		return err
	}
	defer s.Close()
	answer, err := reach.ResourceOf[*k8s.Nodename](ctx, s, k8s.NodenameID)
	if err != nil {
		return outcome.CannotTell("could not read the name of "+seen.node.Name, "", "run the command again").Because(err)
	}
	if name := answer.TypedSpec().Nodename; name != seen.node.Name {
		return outcome.Refuse(fmt.Sprintf("the server of %s runs the node %s", seen.node.Name, name), "a node that changes its name joins Kubernetes and etcd as another one",
			fmt.Sprintf("write %s into names under %s, and add --match server/%[1]s=ID", name, seen.node.Section()))
	}
	return nil
}
