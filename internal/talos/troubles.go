package talos

import (
	"context"
	"fmt"

	"bastide/internal/outcome/shell"
)

// Trouble is something in a cluster that will hurt later, why, and the command that puts it right.
type Trouble struct{ What, Why, Fix string }

// defaultQuota is how large etcd's database may become if the file does not say.
const defaultQuota = 2 << 30

// FullEtcd finds databases of etcd that are almost as large as they may become. At the limit, etcd accepts no more
// writes, so nothing in Kubernetes can change, not even to delete something.
func (c *Cluster) FullEtcd(ctx context.Context) ([]Trouble, error) {
	quota := int64(c.estate.Kubernetes.Etcd.Quota)
	if quota == 0 {
		quota = defaultQuota
	}
	var out []Trouble
	for _, n := range c.EtcdHealth(ctx).Nodes {
		if n.DBSize < quota/10*8 {
			continue
		}
		t := Trouble{"etcd's database on " + n.Node, fmt.Sprintf("it has %d of %d MB; at the limit, nothing in Kubernetes can change any more", n.DBSize>>20, quota>>20),
			"write a larger kubernetes.etcd.quota into the file, at most 8GB, and run bastide up ENV"}
		if n.DBInUse < n.DBSize/2 { // the rest is of deleted data
			t.Fix = fmt.Sprintf("bastide door ENV -- talosctl -n %s etcd defrag", c.at().Nodes[n.Node])
		}
		out = append(out, t)
	}
	return out, nil
}

// StuckBudgets finds PodDisruptionBudgets that never let a pod go. They hold up every upgrade and every reboot.
func (c *Cluster) StuckBudgets(ctx context.Context) ([]Trouble, error) {
	budgets, err := c.budgetsThatShut(ctx)
	var out []Trouble
	for _, b := range budgets {
		out = append(out, Trouble{fmt.Sprintf("the PodDisruptionBudget %s/%s", b.Metadata.Namespace, b.Metadata.Name),
			fmt.Sprintf("it wants %d of %d pods healthy, so they never leave a node that reboots or is upgraded", b.Status.DesiredHealthy, b.Status.ExpectedPods),
			fmt.Sprintf("bastide door ENV -- kubectl delete poddisruptionbudget --namespace %s %s\n           or keep it%s", shell.Word(b.Metadata.Namespace), shell.Word(b.Metadata.Name), b.cure())})
	}
	return out, err
}

// CordonedNodes finds nodes of the estate that take no new pods.
func (c *Cluster) CordonedNodes(ctx context.Context) ([]Trouble, error) {
	nodes, err := c.KubernetesNodes(ctx)
	var out []Trouble
	for _, n := range nodes {
		if _, asked := c.node(n.Name); asked && !n.Schedulable {
			out = append(out, Trouble{"node " + n.Name + " takes no new pods", n.Cordoner() + " cordoned it", "to undo that: bastide node uncordon ENV " + shell.Word(n.Name)})
		}
	}
	return out, err
}
