package edge

import (
	"cmp"
	"context"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"time"

	"bastide/internal/estate"
	"bastide/internal/poll"
)

// HTTPSPort is where the edge takes HTTPS.
const HTTPSPort = 443

// answersWithin is how long a ready node may fail requests that other nodes answer.
const answersWithin = 2 * time.Minute

// Requester requests a path of a host from the first of some addresses that takes a connection.
type Requester func(ctx context.Context, addresses []netip.AddrPort, host, path string) Answer

// RequestAt is the Requester that uses this machine's network.
func RequestAt(ctx context.Context, addresses []netip.AddrPort, host, path string) Answer {
	limit := UsualPace.Connect
	ctx, cancel := context.WithTimeoutCause(ctx, limit, fmt.Errorf("bastide has waited for %s", limit))
	defer cancel()

	conn, err := connect(ctx, addresses, host)
	if err != nil {
		return Answer{Err: err}
	}
	return Request(ctx, conn, host, path)
}

// awaitAnswers waits while a node fails a request that another node answers. Cilium's agent is ready before it has
// loaded the programs through which the proxy reaches pods. A lasting difference is no error, because the application
// may be its cause.
func (r *Router) awaitAnswers(ctx context.Context, node string, hosts []estate.EdgeHost, say func(text string)) error {
	own := r.entrances([]string{node})
	others := r.entrances(slices.DeleteFunc(slices.Clone(r.nodes()), func(n string) bool { return n == node }))
	if r.Request == nil || len(own) == 0 || len(others) == 0 {
		return nil
	}

	return r.Pauses.Until(ctx, answersWithin, func(ctx context.Context) error {
		why := r.compareAnswers(ctx, hosts, own, others)
		switch {
		case ctx.Err() != nil:
		case why == "":
			return poll.ErrStop
		default:
			say("waiting until it serves the edge; " + node + ": " + why)
		}
		return nil
	}, func(time.Duration) error {
		say("could not confirm that " + node + " answers as the other nodes of the edge do")
		return nil
	})
}

// compareAnswers describes a request that reaches a node's proxy and fails only there, or returns nothing.
func (r *Router) compareAnswers(ctx context.Context, hosts []estate.EdgeHost, own, others []netip.AddrPort) string {
	failures := make([]string, len(hosts))
	var requests sync.WaitGroup
	for i, h := range hosts {
		if h.HealthPath == estate.NoHealthPath {
			continue
		}

		requests.Go(func() {
			path := cmp.Or(h.HealthPath, "/")
			got := r.Request(ctx, own, h.Name, path)
			failsBehindProxy := got.Chain != nil && got.Mark == "" && got.Failure() != ""
			if failsBehindProxy && r.Request(ctx, others, h.Name, path).Failure() == "" {
				failures[i] = "a request for " + h.Name + path + " " + got.Failure()
			}
		})
	}
	requests.Wait()

	return cmp.Or(failures...)
}

// hostsOf returns the hosts to which a record leads. Any host can be an alias of a record that is no host itself.
func (r *Router) hostsOf(record string) []estate.EdgeHost {
	all := r.Estate.Edge.Hosts
	if i := slices.IndexFunc(all, func(h estate.EdgeHost) bool { return h.Name == record }); i >= 0 {
		return all[i : i+1]
	}
	return all
}

// entrances returns where those of the nodes that have an address take HTTPS.
func (r *Router) entrances(nodes []string) (all []netip.AddrPort) {
	for _, node := range nodes {
		if address := r.Cluster.Address(node); address.IsValid() {
			all = append(all, netip.AddrPortFrom(address, HTTPSPort))
		}
	}
	return all
}
