package edge

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"bastide/internal/estate"
)

// HTTPSPort is where the edge takes HTTPS.
const HTTPSPort = 443

// answersWithin is how long a ready node may fail requests that other nodes answer.
const answersWithin = 2 * time.Minute

// Requester requests a path of a host from an address.
type Requester func(ctx context.Context, address netip.AddrPort, host, path string) Answer

// RequestAt is the Requester that uses this machine's network.
func RequestAt(ctx context.Context, address netip.AddrPort, host, path string) Answer {
	limit := UsualPace.Answer
	ctx, cancel := context.WithTimeoutCause(ctx, limit, fmt.Errorf("bastide has waited for %s", limit))
	defer cancel()
	connecting, stop := context.WithTimeout(ctx, UsualPace.Connect)
	defer stop()

	conn, err := connect(connecting, []netip.AddrPort{address}, host)
	if err != nil {
		return Answer{Err: err}
	}
	return Request(ctx, conn, host, path)
}

// newcomers remembers which nodes were compared with the others, because a node enters the record of each host.
type newcomers struct {
	sync.Mutex
	compared []newcomer
}

// newcomer tells a node from its replacement, which has the same name.
type newcomer struct {
	name  string
	fresh bool
}

// awaitFirstAnswers calls awaitAnswers for those of the nodes that have not entered another record during this run.
func (r *Router) awaitFirstAnswers(ctx context.Context, nodes []string, leaving []netip.Addr, say func(string)) error {
	r.newcomers.Lock()
	defer r.newcomers.Unlock()

	var names []string
	compared := slices.Clone(r.newcomers.compared)
	for _, name := range nodes {
		if n := (newcomer{name, r.Cluster.Fresh(name)}); !slices.Contains(compared, n) {
			names = append(names, name)
			compared = append(compared, n)
		}
	}

	if err := r.awaitAnswers(ctx, names, leaving, say); err != nil {
		return err
	}
	r.newcomers.compared = compared
	return nil
}

// awaitAnswers compares nodes that are about to enter DNS. A lasting difference is only a warning, because the
// application may be its cause.
func (r *Router) awaitAnswers(ctx context.Context, nodes []string, leaving []netip.Addr, say func(string)) error {
	lasting, err := r.compare(ctx, nodes, leaving, say)
	if err != nil || len(lasting) == 0 {
		return err
	}

	// A node may have stopped serving during the wait.
	if err := r.awaitService(ctx, nodes, proxyIfInstalled, say); err != nil {
		return err
	}
	for _, c := range lasting {
		r.Warn(c.warning())
	}
	return nil
}

// compare waits while one of the nodes fails a request that another node answers, which may be one whose address is
// leaving DNS. Cilium's agent is ready before it has loaded the programs through which the proxy reaches pods. It
// returns the differences that outlast the wait.
func (r *Router) compare(
	ctx context.Context, nodes []string, leaving []netip.Addr, say func(string),
) ([]comparison, error) {
	open := r.planComparisons(ctx, nodes, leaving)
	if len(open) == 0 {
		return nil, nil
	}

	err := r.Pauses.Until(ctx, answersWithin, func(ctx context.Context) (bool, error) {
		var requests sync.WaitGroup
		for i := range open {
			requests.Go(func() { open[i].update(ctx, r.Request) })
		}
		requests.Wait()
		if ctx.Err() != nil {
			return false, nil //nolint:nilerr // Until reports why the wait has ended
		}

		open = slices.DeleteFunc(open, func(c comparison) bool { return c.difference == "" })
		if len(open) == 0 {
			return true, nil
		}
		say("waiting until it serves the edge; " + open[0].node + ": " + open[0].difference)
		return false, nil
	}, func(time.Duration) error { return nil })
	return open, err
}

// planComparisons returns a comparison for each of the nodes and each host, if there is another node to ask.
func (r *Router) planComparisons(ctx context.Context, nodes []string, leaving []netip.Addr) (all []comparison) {
	addresses := slices.Clone(leaving)
	for _, node := range r.nodes() {
		addresses = append(addresses, r.Cluster.Address(node))
	}

	pages := sync.OnceValue(func() []page { return r.choosePages(ctx) })
	for _, node := range nodes {
		own := r.Cluster.Address(node)
		others := slices.DeleteFunc(slices.Clone(addresses), func(a netip.Addr) bool { return a == own || !a.IsValid() })
		if r.Request == nil || !own.IsValid() || len(others) == 0 {
			continue
		}

		for _, p := range pages() {
			all = append(all, comparison{page: p, node: node, own: own, others: others})
		}
	}
	return all
}

// page is a path of a host.
type page struct{ host, path string }

// choosePages returns a page of each host that may be requested. Without a health path or a known route, that is "/".
func (r *Router) choosePages(ctx context.Context) (pages []page) {
	if !r.Estate.Edge.Serves() {
		return nil
	}

	read, err := r.readRoutes(ctx)
	for _, h := range r.Estate.Edge.NamedHosts() {
		var backends []backend
		if err == nil {
			for _, t := range read.routing.targets(h) {
				backends = append(backends, read.backends.judge(h, t))
			}
		}

		backends = slices.DeleteFunc(backends, func(b backend) bool { return b.service.Name == "" }) // redirects
		if path, _ := choosePath(h, backends, ""); path != "" || h.HealthPath == "" {
			pages = append(pages, page{h.Name, cmp.Or(path, "/")})
		}
	}
	return pages
}

func (r *Router) readRoutes(ctx context.Context) (*reading, error) {
	api, err := r.Cluster.Connect()
	if err != nil {
		return nil, err
	}
	defer api.Close()

	return Check{External: External{Estate: r.Estate}}.readObjects(ctx, api)
}

// comparison asks a node for a page, and the other nodes if it fails.
type comparison struct {
	page
	node       string
	own        netip.Addr
	others     []netip.Addr
	difference string // how the node has failed while another answered; empty if it has not, or has recovered
}

// update requests the page again. A difference lasts until the node answers, whatever the others do meanwhile.
func (c *comparison) update(ctx context.Context, request Requester) {
	ask := func(a netip.Addr) Answer { return request(ctx, netip.AddrPortFrom(a, HTTPSPort), c.host, c.path) }

	got := ask(c.own)
	switch {
	case got.Failure() == "", got.Mark == estate.EdgeClosed:
		c.difference = ""
	case c.difference == "" && anyAnswers(c.others, ask):
		c.difference = "a request for " + c.host + c.path + " " + got.Failure()
	}
}

func (c *comparison) warning() string {
	return c.node + " enters DNS although it fails where another node answers: " + c.difference +
		"; check the proxy and the Cilium agent on that node"
}

// anyAnswers asks all addresses at once, and says whether the application answers at one.
func anyAnswers(addresses []netip.Addr, ask func(netip.Addr) Answer) bool {
	var answered atomic.Bool
	var requests sync.WaitGroup
	for _, address := range addresses {
		requests.Go(func() {
			if ask(address).Failure() == "" {
				answered.Store(true)
			}
		})
	}
	requests.Wait()

	return answered.Load()
}
