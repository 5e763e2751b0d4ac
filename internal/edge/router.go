package edge

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"time"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/poll"
)

// Router decides which nodes get visitors during one run. Without a Cloud, visitors keep coming to each node.
type Router struct {
	Estate  *estate.Estate
	Records []blueprint.Step // the DNS records that lead to nodes
	Cloud   Cloud
	Cluster Cluster
	Limits  Limits
	Pauses  poll.Pauses
	Again   advice.Advice     // how the user repeats the running command
	Request Requester         // optional; without it, Kubernetes alone says whether a node serves
	Warn    func(text string) // prints a line that stays; Request needs it

	turn      sync.Mutex // held while a node leaves or returns, so that two never count on each other
	away      sync.Map   // names of the nodes that this run disturbs now
	forgotten sync.Map   // addresses that left DNS in this run, and that no client has any more
	written   sync.Map   // by address: whether this run has last added it to DNS (true) or removed it
	newcomers newcomers
}

// Cloud is what leads visitors to nodes: DNS records in a public estate, and a load balancer in a private one.
type Cloud interface {
	// Point adds addresses to records and takes one out, unless it is the last. Clients may use that one for the
	// time that it returns.
	Point(ctx context.Context, records []blueprint.Step, in []netip.Addr, out netip.Addr) (time.Duration, error)
	// Balanced returns the servers of the load balancer, and whether each passes its health checks.
	Balanced(context.Context) (map[netip.Addr]bool, error)
}

// Cluster is what a Router has to know about the nodes. These are functions, because the answers change during a run.
type Cluster struct {
	Connect  func() (*kube.Client, error)
	Nodes    func(context.Context) ([]kube.Node, error) // asks Kubernetes for its nodes
	Observed func() []kube.Node                         // the nodes that Kubernetes had when the plan was made
	Surveyed func() plan.Live                           // the cloud's resources, as they were last read
	Address  func(node string) netip.Addr               // not valid while the node has none
	Fresh    func(node string) bool                     // whether this run gave the node its first configuration
	Dead     func(node string) bool                     // whether this run goes on without the node
}

// readyOrChanging says whether a node is Ready, or probably will be when bastide has changed it.
func readyOrChanging(n kube.Node) bool { return n.Ready || n.CordonedHere() }

// Limits are the deadlines of a Router's waits.
type Limits struct {
	Turn    time.Duration // until another node serves, so that this one may leave
	Service time.Duration // until a node serves after its change
	Steady  time.Duration // how long a node has to serve before that is believed
}

// nodes are those that the file puts into the records, or that the user puts into those of external hosts.
func (r *Router) nodes() (names []string) {
	if len(r.Records) > 0 {
		return r.Records[0].EdgeNodes()
	}
	if !r.Estate.Public() || !r.Estate.Edge.Serves() {
		return nil
	}
	for _, n := range r.Estate.Nodes() {
		if r.Estate.Edge.On(n.Pool) {
			names = append(names, n.Name)
		}
	}
	return names
}

func (r *Router) isAway(node string) bool {
	_, away := r.away.Load(node)
	return away
}

// Downtime is the consequence of disturbing the only node that serves.
const Downtime = "the edge is down for that time: no other node of it serves"

// Consequences say, for a plan, what visitors notice if a node is disturbed while other nodes are gone too.
func (r *Router) Consequences(node string, gone ...string) []string {
	if r.Cloud == nil {
		return nil
	}
	observed := r.Cluster.Observed()
	ready := func(name string) bool {
		return slices.ContainsFunc(observed, func(n kube.Node) bool { return n.Name == name && readyOrChanging(n) })
	}
	takesOver := func(other string) bool { return other != node && ready(other) && !slices.Contains(gone, other) }
	ttl, _ := r.surveyedTTL(node)
	switch {
	case !ready(node):
		return nil
	case r.usesBalancer():
		if slices.ContainsFunc(observed, func(n kube.Node) bool { return n.Name == node && balanced(n) }) {
			return []string{"it first leaves the edge's load balancer, unless it is the last node there"}
		}
		return nil
	case len(r.Records) == 0 && slices.Contains(r.nodes(), node):
		return []string{"visitors keep coming to it, unless you take its address out of the records of the external hosts"}
	case !r.inDNS(node) || ttl == 0:
		return nil
	case slices.ContainsFunc(r.nodes(), takesOver), !slices.Contains(r.nodes(), node): // the records change first
		return []string{fmt.Sprintf("it first leaves DNS, and bastide waits %s for clients to forget its address", ttl)}
	}
	return []string{Downtime}
}
