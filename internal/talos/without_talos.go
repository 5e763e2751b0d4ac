package talos

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	coordination "k8s.io/api/coordination/v1"
	core "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan"
	"bastide/internal/talos/diagnosis"
	"bastide/internal/talos/etcd"
	"bastide/internal/talos/reach"
)

// View is what Kubernetes and Scaleway show of the nodes, for a reader who cannot ask Talos.
type View struct {
	Nodes        []NodeStatus    // Unreachable if a node does not run or its kubelet is silent, and otherwise Unasked
	Kubernetes   []kube.Node     // empty with Err
	Err          error           // why Kubernetes tells nothing of the nodes
	ControlPlane diagnosis.State // it has no nodes if only Talos could tell what is wrong
}

// ErrStalled says that the Kubernetes API answers, but with a state that nothing updates any more.
var ErrStalled = errors.New("it may take no writes, as when etcd is full")

var errNoControlPlane = errors.New("no control plane node runs")

// longestSilence is how old the Lease of a working kubelet can be. A kubelet renews it every ten seconds, and
// Kubernetes itself calls a node unknown after fifty.
const longestSilence = 90 * time.Second

// View returns the view that the last Observe read.
func (c *Cluster) View() View { return c.view }

// LookInKubernetes finds the state of each node from Kubernetes and Scaleway alone.
func (c *Cluster) LookInKubernetes(ctx context.Context, cloud plan.Live) View {
	v := View{Err: errNoControlPlane}
	var silent map[string]string
	if slices.ContainsFunc(c.Reach.ControlPlaneNodes(), func(n estate.Node) bool { return c.powered(cloud, n) }) {
		v.Kubernetes, silent, v.Err = c.askKubernetes(ctx)
	}
	for _, n := range c.nodes {
		status := NodeStatus{Name: n.Name, Role: n.Role, Address: c.Reach.At().Nodes[n.Name], State: reach.Unasked}
		if k, known := nodeNamed(v.Kubernetes, n.Name); known {
			status.Version = reportedTalos(k)
		}
		switch {
		case slices.Contains(c.Off(cloud), n.Name):
			status.State = reach.Unreachable
			status.Stage = "off"
			status.Problem = reach.MachineOff
		case !c.powered(cloud, n):
			status.State = reach.Unreachable
			status.Problem = "its machine does not run in the estate's network"
		case silent[n.Name] != "":
			status.State = reach.Unreachable
			status.Problem = silent[n.Name]
		}
		v.Nodes = append(v.Nodes, status)
	}
	v.ControlPlane = c.controlPlaneWithoutTalos(cloud, v.Err == nil)
	return v
}

// askKubernetes lists the nodes, and says by name why a kubelet counts as silent. It asks again for a while, because
// the load balancer may still lead to an API server that is down.
func (c *Cluster) askKubernetes(ctx context.Context) (nodes []kube.Node, silent map[string]string, err error) {
	var leases []coordination.Lease
	_ = c.Reach.Until(ctx, c.Reach.Limits.Patience, func(ctx context.Context) (bool, error) { // err has the last failure
		nodes, err = c.Reach.KubernetesNodes(ctx)
		if err == nil {
			leases, err = c.nodeLeases(ctx)
		}
		_, doorShut := errors.AsType[*outcome.Error](err)
		if err == nil || doorShut || ofAnotherCluster(err) || apierrors.IsForbidden(err) {
			return true, nil
		}
		return false, nil
	}, func(time.Duration) error { return nil })
	if ofAnotherCluster(err) {
		return nil, nil, outcome.Refuse("your credentials do not fit the cluster", err.Error(),
			"check that you named the right environment, and pull its newest folder people from git: "+
				"replacing the certificate authorities changes that").Because(ErrStranger)
	}
	if err != nil {
		return nil, nil, err
	}
	silent, err = silentKubelets(nodes, leases, time.Now().Add(-c.reader.ClockAhead))
	if err != nil {
		return nil, nil, err
	}
	for i, k := range nodes {
		if k.Ready && silent[k.Name] != "" {
			nodes[i].Ready = false
		}
	}
	return nodes, silent, nil
}

func ofAnotherCluster(err error) bool {
	return apierrors.IsUnauthorized(err) || errors.As(err, new(x509.UnknownAuthorityError))
}

func (c *Cluster) nodeLeases(ctx context.Context) ([]coordination.Lease, error) {
	api, err := c.Reach.Kubernetes()
	if err != nil {
		return nil, err
	}
	defer api.Close()
	return api.List[coordination.Lease](ctx, kube.In(core.NamespaceNodeLease))
}

// silentKubelets does not rely on the condition Ready alone: a dead node stays Ready for as long as the controller
// manager cannot write. If no kubelet has renewed its Lease and Kubernetes has not noticed, the fault is in Kubernetes.
func silentKubelets(nodes []kube.Node, leases []coordination.Lease, now time.Time) (map[string]string, error) {
	ages := map[string]time.Duration{}
	for _, lease := range leases {
		if lease.Spec.RenewTime != nil {
			ages[lease.Name] = now.Sub(lease.Spec.RenewTime.Time)
		}
	}
	silent := map[string]string{}
	var unnoticed []time.Duration
	for _, k := range nodes {
		switch age := ages[k.Name]; {
		case k.Silent:
			silent[k.Name] = "its kubelet has stopped reporting to Kubernetes"
		case age > longestSilence:
			silent[k.Name] = fmt.Sprintf("its kubelet has not reported to Kubernetes for %s", age.Round(time.Second))
			unnoticed = append(unnoticed, age)
		}
	}
	if len(unnoticed) > 0 && len(silent) == len(nodes) {
		return nil, fmt.Errorf("the cluster has recorded no heartbeat of any node for %s: %w",
			slices.Min(unnoticed).Round(time.Second), ErrStalled)
	}
	return silent, nil
}

// controlPlaneWithoutTalos is what can be proven of the control plane. If Kubernetes answers, etcd has a quorum, and
// only the nodes that do not run are known to lack from it. If it does not answer, Scaleway explains that only when too
// few nodes run. Any other diagnosis would be a guess, and some of them advise a restore.
func (c *Cluster) controlPlaneWithoutTalos(cloud plan.Live, kubernetesAnswers bool) diagnosis.State {
	s := c.ControlPlane(cloud, etcd.Health{})
	running := len(s.In(diagnosis.Silent))
	switch {
	case kubernetesAnswers:
		for i, n := range s.Nodes {
			if n.Condition == diagnosis.Silent {
				s.Nodes[i].Condition = diagnosis.Voting
			}
		}
	case running == 0:
	case running > len(s.Nodes)/2 || diagnosis.Of(s).Cause != problem.NodesDown:
		s.Nodes = nil
	}
	return s
}

func nodeNamed(nodes []kube.Node, name string) (kube.Node, bool) {
	i := slices.IndexFunc(nodes, func(k kube.Node) bool { return k.Name == name })
	if i < 0 {
		return kube.Node{}, false
	}
	return nodes[i], true
}

// reportedTalos is what the kubelet reports as its system, such as "Talos (v1.13.5)". It is empty for any other text.
func reportedTalos(n kube.Node) string {
	version, isTalos := strings.CutPrefix(n.Object.Status.NodeInfo.OSImage, "Talos (")
	if !isTalos {
		return ""
	}
	return strings.TrimSuffix(version, ")")
}
