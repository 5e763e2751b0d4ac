package node

import (
	"context"
	"math/rand/v2"
	"net"
	"net/http"
	"slices"
	"sync/atomic"
	"time"

	core "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/estate"
	"bastide/internal/sim/clock"
	"bastide/internal/sim/fabric"
	"bastide/internal/sim/kube"
)

// nodePorts are those of the edge's Service, on all nodes of one cluster. They lead to the pods that Kubernetes
// takes for ready, so also to those of a node whose loss it has not noticed yet.
type nodePorts struct {
	farm    *Farm
	cluster string // its bootstrap token's ID
	service *core.Service
	ready   atomic.Pointer[[]*core.Pod]
	open    map[nodePort]context.CancelFunc
}

type nodePort struct {
	node          *node
	port          int
	secure, local bool
	health        bool // it is the healthCheckNodePort
}

const (
	// portsPeriod is how often the ports follow the nodes and the news of the cluster.
	portsPeriod = 500 * time.Millisecond
	// portsLimit is how long a reading may take.
	portsLimit = 5 * time.Second
	// portsTrust is how long a silent watch is trusted, in the region's time: its API server may be cut off.
	portsTrust = 30 * time.Second
)

// keepNodePorts serves the node ports of the edge in the cluster of a node, as long as that cluster has nodes.
func (f *Farm) keepNodePorts(n *node) {
	p := &nodePorts{farm: f, cluster: n.config().Cluster().Token().ID(), open: map[nodePort]context.CancelFunc{}}
	if _, kept := f.portKeepers.LoadOrStore(p.cluster, true); kept {
		return
	}
	go func() {
		defer f.portKeepers.Delete(p.cluster)
		for nodes := p.nodes(); len(nodes) > 0 && f.ctx.Err() == nil; nodes = p.nodes() {
			if c, err := nodes[0].clusterClient(); err == nil { // without an API server, the ports stay as they are
				p.follow(c)
			}
			time.Sleep(portsPeriod)
		}
	}()
}

// follow keeps the ports up to date while an API server answers.
func (p *nodePorts) follow(c *kube.Client) {
	ctx, cancel := context.WithCancel(p.farm.ctx)
	defer cancel()

	const edge = "/api/v1/namespaces/" + estate.EdgeNamespace
	news := c.News(ctx, kube.Selection{Path: edge + "/services"}, kube.Selection{Path: edge + "/pods"})
	trusted := min(max(p.farm.opt.Clock.Scale(portsTrust), time.Second), portsLimit)

	var readAt time.Time
	for nodes := p.nodes(); len(nodes) > 0 && ctx.Err() == nil; nodes = p.nodes() {
		if kube.Arrived(news) || time.Since(readAt) > trusted {
			if p.read(ctx, c) != nil {
				return
			}
			readAt = time.Now()
		}

		p.reconcile(nodes)
		time.Sleep(clock.UntilBeat(portsPeriod))
	}
}

func (p *nodePorts) nodes() []*node {
	return slices.DeleteFunc(p.farm.configured(), func(n *node) bool {
		return n.config().Cluster().Token().ID() != p.cluster
	})
}

// read reads the edge's Service and its ready pods.
func (p *nodePorts) read(ctx context.Context, c *kube.Client) error {
	ctx, cancel := context.WithTimeout(ctx, portsLimit)
	defer cancel()
	service, err := c.Services(estate.EdgeNamespace).Get(ctx, estate.EdgeName)
	if ignore(err, isNotFound) != nil {
		return err
	}
	pods, err := c.Pods(estate.EdgeNamespace).List(ctx, metav1.ListOptions{})
	if err != nil {
		return err
	}

	var ready []*core.Pod
	for i := range pods.Items {
		if pod := &pods.Items[i]; isProxy(pod) && isReady(pod) && pod.DeletionTimestamp == nil {
			ready = append(ready, pod)
		}
	}
	p.service = service
	p.ready.Store(&ready)
	return nil
}

// reconcile opens the ports that lead to a ready pod, and closes the others.
func (p *nodePorts) reconcile(nodes []*node) {
	service := p.service
	wanted := map[nodePort]bool{}
	for _, n := range nodes {
		for _, port := range service.Spec.Ports {
			at := nodePort{n, int(port.NodePort), port.Port == 443,
				service.Spec.ExternalTrafficPolicy == core.ServiceExternalTrafficPolicyLocal, false}
			wanted[at] = at.port != 0 && n.kubelet.hasCNI() && len(p.endpoints(at)) > 0
		}
		check := nodePort{node: n, port: int(service.Spec.HealthCheckNodePort), local: true, health: true}
		wanted[check] = check.port != 0 && n.kubelet.hasCNI()
	}
	for at := range wanted {
		if wanted[at] && p.open[at] == nil {
			p.open[at] = p.serve(at)
		}
	}
	for at, end := range p.open {
		if !wanted[at] {
			end()
			delete(p.open, at)
		}
	}
}

func (p *nodePorts) endpoints(at nodePort) []*core.Pod {
	return slices.DeleteFunc(slices.Clone(*p.ready.Load()), func(pod *core.Pod) bool {
		return at.local && pod.Spec.NodeName != at.node.hostname()
	})
}

// serve opens a port at the private addresses of a node.
func (p *nodePorts) serve(at nodePort) context.CancelFunc {
	ctx, end := context.WithCancel(at.node.ctx)
	var status fabric.Status
	if at.health {
		status = func() int { return p.health(at) }
	}

	for _, place := range at.node.places() {
		if place.network == fabric.Public {
			continue
		}
		l, err := p.farm.opt.Fabric.ListenWithStatus(place.network, place.addr, at.port, status)
		if err != nil {
			at.node.log.Error("a node port is closed", "err", err)
			continue
		}
		if at.health {
			serveStatus(ctx, l, status)
		} else {
			servePages(ctx, l, at.secure, func() (string, bool) { return p.choose(at) })
		}
	}
	return end
}

// health answers as kube-proxy does: with an error unless the node has a ready pod.
func (p *nodePorts) health(at nodePort) int {
	if len(p.endpoints(at)) == 0 {
		return http.StatusServiceUnavailable
	}
	return http.StatusOK
}

// serveStatus answers every request with only a status.
func serveStatus(ctx context.Context, l net.Listener, status fabric.Status) {
	s := &http.Server{ReadHeaderTimeout: 10 * time.Second,
		Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status()) })}

	go func() { _ = s.Serve(l) }()
	context.AfterFunc(ctx, func() { _ = s.Close() })
}

// choose picks the pod for a request. It leaves out a pod that has ended on a running node, because the real proxy
// serves until all nodes know that it ends. A pod on a dead node is still chosen, and then lives is false.
func (p *nodePorts) choose(at nodePort) (node string, lives bool) {
	runs := func(pod *core.Pod) bool {
		_, runs := p.farm.proxies.Load(pod.UID)
		return runs
	}
	nodes := p.nodes()
	pods := slices.DeleteFunc(p.endpoints(at), func(pod *core.Pod) bool {
		return !runs(pod) && isUp(nodes, pod.Spec.NodeName)
	})
	if len(pods) == 0 {
		return "", false
	}
	pod := pods[rand.IntN(len(pods))]
	return pod.Spec.NodeName, runs(pod)
}

func isUp(nodes []*node, name string) bool {
	return slices.ContainsFunc(nodes, func(n *node) bool { return n.hostname() == name && n.ctx.Err() == nil })
}
