package spread

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
)

// Component is a Deployment of bastide's with two pods.
type Component struct {
	Title           string // in messages
	Namespace, Name string
	Labels          map[string]string // of its pods
}

// These are the components that get the rule. The chart of Cilium's operator has a rule of its own.
var (
	DNS = Component{"the cluster's DNS", metav1.NamespaceSystem, "coredns", map[string]string{"k8s-app": "kube-dns"}}

	Proxy = Component{"the edge's proxy", estate.EdgeNamespace, estate.EdgeName,
		map[string]string{"app.kubernetes.io/name": "traefik"}}

	Storage = Component{"the storage controller", metav1.NamespaceSystem, "scaleway-storage-controller",
		map[string]string{"app": "scaleway-storage-controller"}}

	CloudController = Component{"the cloud controller", metav1.NamespaceSystem, "scaleway-cloud-controller",
		map[string]string{"app": "scaleway-cloud-controller"}}
)

// Components returns those for which the file has two nodes.
func Components(e *estate.Estate) (all []Component) {
	add := func(c Component, spread bool) {
		if spread {
			all = append(all, c)
		}
	}

	add(DNS, dnsHasTwoNodes(e))
	add(Proxy, e.Edge.Serves() && e.Edge.Proxy != estate.ProxyCilium && !e.Public() && len(e.ProxyNodes()) > 1)
	add(Storage, e.Addons.Storage.On() && e.ControlPlane.Count > 1)
	add(CloudController, e.Addons.CloudController.On() && e.ControlPlane.Count > 1)
	return all
}

// dnsHasTwoNodes reports whether CoreDNS can run on two nodes of the file. It tolerates the control plane's taint.
func dnsHasTwoNodes(e *estate.Estate) bool {
	return len(slices.DeleteFunc(e.Nodes(), func(n estate.Node) bool { return n.Extra || n.KeepsPodsAway() })) > 1
}

func (c Component) uri() string {
	return kube.Deployments.In(c.Namespace).Named(c.Name)
}

// Warnings returns a line for each component whose pods share a node although another node could take one of them.
func Warnings(ctx context.Context, api *kube.Client, e *estate.Estate) ([]string, error) {
	components := Components(e)
	lines := make([]string, len(components))
	errs := make([]error, len(components))

	var all sync.WaitGroup
	for i, c := range components {
		all.Go(func() { lines[i], errs[i] = c.warning(ctx, api) })
	}
	all.Wait()

	return slices.DeleteFunc(lines, func(line string) bool { return line == "" }), cmp.Or(errs...)
}

// warning returns the component's line, or "" if its pods are apart or have to share their node.
func (c Component) warning(ctx context.Context, api *kube.Client) (string, error) {
	pods, err := listPods(ctx, api, c.Namespace, &metav1.LabelSelector{MatchLabels: c.Labels})
	if err != nil || !stacked(pods) {
		return "", err
	}

	nodes, err := listNodes(ctx, api)
	last := pods[len(pods)-1]
	canTakeOne := func(n core.Node) bool { return n.Name != last.Spec.NodeName && takesNow(n, last.Spec) }
	if err != nil || !slices.ContainsFunc(nodes, canTakeOne) {
		return "", err
	}

	move := advice.Kubectl("delete", "pod", "--namespace", c.Namespace, last.Name)
	return fmt.Sprintf("all pods of %s run on %s, so it would fail with that node; "+
		"run `%s` if the plan has changes, and otherwise `%s`", c.Title, last.Spec.NodeName, advice.Up(), move), nil
}

// stacked reports whether there are several pods, and all have the same node and the same revision.
func stacked(pods []core.Pod) bool {
	return len(pods) > 1 && pods[0].Spec.NodeName != "" && !slices.ContainsFunc(pods, func(p core.Pod) bool {
		return p.Spec.NodeName != pods[0].Spec.NodeName || revision(p) != revision(pods[0])
	})
}
