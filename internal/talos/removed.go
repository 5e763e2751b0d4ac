package talos

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/constants"

	"bastide/internal/blueprint"
	"bastide/internal/estate"
	"bastide/internal/outcome/shell"
	"bastide/internal/plan"
	"bastide/internal/talos/quorum"
)

// observeRemoved adds what Kubernetes knows of nodes that left the file: what their pods lose, and
// nodes without a server.
func (c *Cluster) observeRemoved(ctx context.Context, live *plan.Live, cloud plan.Live, health EtcdHealth, known []KubernetesNode) {
	api, err := c.Kubernetes()
	if err != nil {
		return // without it nothing is known of any node
	}
	defer api.Close()
	for _, k := range known {
		pool, index, ours := c.estate.ParseName(k.Name)
		id := blueprint.ID(blueprint.KindRemovedNode, k.Name)
		o, there := cloud.Steps[id]
		if _, asked := c.node(k.Name); !ours || asked && !there { // with both, it is replaced
			continue
		}
		if !there {
			o = plan.Observed{Step: id, Status: "without a server", Settled: true,
				Spec: blueprint.RemovedNode{Node: k.Name, Pool: pool, Index: index}}
			o.Detail = []string{"only its Kubernetes node is left"}
		}
		if o.Broken = c.indispensable(k, health); o.Broken == "" && o.Spec.(blueprint.RemovedNode).Runs() {
			pods, err := evictable(ctx, api, k.Name)
			if err != nil {
				live.Unreachable[id] = "its pods could not be listed: " + err.Error()
			}
			o.Detail, o.Broken, o.Remedy = losses(pods)
		}
		live.Steps[id] = o
	}
}

// indispensable says why bastide must not remove a node, whatever its tags say. A control plane node
// goes only by its own name: then it first leaves etcd.
func (c *Cluster) indispensable(k KubernetesNode, health EtcdHealth) string {
	if pool, _, _ := c.estate.ParseName(k.Name); pool == estate.ControlPlanePool {
		return ""
	}
	if _, control := k.item.Labels[constants.LabelNodeRoleControlPlane]; control {
		return "Kubernetes says that it is a control plane node, and its name is that of a worker"
	}
	if slices.ContainsFunc(health.Members, func(m quorum.Member) bool { return m.Name == k.Name }) {
		return "etcd has a member of that name"
	}
	return ""
}

// losses says which data and which pods an eviction would lose. Like kubectl drain, bastide
// refuses to lose pods.
func losses(pods []pod) (detail []string, refused, remedy string) {
	var scratch, alone []string
	for _, p := range pods {
		if p.alone() {
			alone = append(alone, p.String())
		} else if p.scratch() {
			scratch = append(scratch, p.String())
		}
	}
	slices.Sort(alone)
	slices.Sort(scratch)
	if len(scratch) > 0 {
		detail = append(detail, "lost: the data in emptyDir volumes of "+strings.Join(scratch, ", "))
	}
	if len(alone) > 0 {
		namespace, name, _ := strings.Cut(alone[0], "/")
		refused = "no controller would start " + strings.Join(alone, ", ") + " on another node"
		remedy = fmt.Sprintf("delete it if you do not need it, with `kubectl delete pod -n %s %s`, or keep the node", shell.Word(namespace), shell.Word(name))
	}
	return detail, refused, remedy
}
