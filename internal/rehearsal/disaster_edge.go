package rehearsal

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/poll"
	"bastide/internal/sim/visitors"
)

// LoseEdge is the name of the disaster that counts failed requests. It plays at real speed unless the user asks for
// another.
const LoseEdge = "lose-edge"

var loseEdge = Disaster{Name: LoseEdge, Story: "a node of the edge loses power while clients send requests",
	Refuse: checkLoseEdge, Acts: []Act{create,
		{Title: "status names the lost node", LoseEdge: true, Args: status, Want: outcome.Failed},
		{Title: "the node is back without any change", Args: up, Faults: `
events: [{node: $EDGE, event: power-on}]`}, well}}

// edgeNodes are the nodes that can run the proxy.
func edgeNodes(e *estate.Estate) (names []string) {
	for _, n := range e.ProxyNodes() {
		names = append(names, n.Name)
	}
	return names
}

// checkLoseEdge refuses an estate that would certainly not survive the disaster, or whose edge the region cannot play.
func checkLoseEdge(e *estate.Estate) error {
	what := e.Name + " cannot rehearse " + LoseEdge
	switch nodes := edgeNodes(e); {
	case !e.Edge.Serves():
		return outcome.Refuse(what,
			"it has no edge.hosts, so bastide runs no proxy, and no health check takes a lost node out of dns.edge",
			"name a host in edge.hosts, or choose another fault")
	case len(e.Edge.ZoneHosts()) == 0:
		return outcome.Refuse(what, "all its hosts are external, so the region's clients find none of them",
			"name a host of dns.zone in edge.hosts, or choose another fault")
	case len(nodes) < 2:
		return outcome.Refuse(e.Name+" would not survive "+LoseEdge,
			"its edge has no second node, so every request fails until the lost one is back",
			"write count: 2 in the pool of the edge, or count: 3 for a control plane that serves it")
	case e.Edge.Proxy == estate.ProxyCilium:
		return outcome.Refuse(what, "Cilium's Envoy does not run in the region",
			"write edge.proxy: traefik, or choose another fault")
	}
	return nil
}

// EdgeLoss is what clients saw when a node of the edge lost power.
type EdgeLoss struct {
	Host      string  `json:"host"`
	Node      string  `json:"node"`
	Clients   int     `json:"clients"`  // each sends one request a second
	Requests  int     `json:"requests"` // from the loss to the end of the measurement
	Failed    int     `json:"failed"`
	FailingMS int64   `json:"failingMs"` // from the loss to the begin of the last request that failed
	TTL       int     `json:"ttl"`       // of the host's record, in seconds
	Speed     float64 `json:"speed"`     // how much faster than real the region's health checks were

	// MeasuredTo is where a request counts as served. The proxy's stand-in answers by itself, so no pod is asked.
	MeasuredTo string `json:"measuredTo"`
}

const (
	forEdge     = 5 * time.Minute  // how long the edge may take to serve all requests, before and after the loss
	quietBefore = 5 * time.Second  // how long no request may fail before the node loses power
	quietAfter  = 30 * time.Second // the same afterwards; it covers the time between the DNS lookups of two clients
)

// loseEdge cuts the power of a node that serves, and counts until no request fails any more.
func (p *Play) loseEdge(ctx context.Context, e *estate.Estate) error {
	loss := EdgeLoss{Host: e.Edge.ZoneHosts()[0].PlainName(), Node: edgeNodes(e)[0], Clients: visitors.Clients}
	if _, err := p.visitors(ctx, http.MethodPost, loss.Host); err != nil {
		return err
	}
	defer func() { _, _ = p.visitors(ctx, http.MethodDelete, "") }() // otherwise they end with the region
	before, err := p.awaitQuiet(ctx, visitors.Tally{}, quietBefore)
	if err != nil {
		return fmt.Errorf("before the loss: %w", err)
	}
	if serving := slices.Sorted(maps.Keys(before.Nodes)); len(serving) > 0 {
		loss.Node = serving[0]
	}
	if err := p.Break(ctx, fmt.Sprintf("events: [{node: %q, event: power-loss}]", loss.Node)); err != nil {
		return err
	}
	after, err := p.awaitQuiet(ctx, before, quietAfter)
	if ctx.Err() == nil && after.Requests > 0 {
		loss.Requests = after.Requests - before.Requests
		loss.Failed = after.Failed - before.Failed
		loss.TTL = after.TTL
		loss.FailingMS = max(0, after.LastFailure-before.Elapsed)
		p.EdgeLoss = &loss
	}
	return err
}

// awaitQuiet waits until no request has failed for the time quiet, counted from the tally since at the earliest.
func (p *Play) awaitQuiet(ctx context.Context, since visitors.Tally, quiet time.Duration) (visitors.Tally, error) {
	for {
		t, err := p.visitors(ctx, http.MethodGet, "")
		switch {
		case err != nil || t.Elapsed-max(t.LastFailure, since.Elapsed) > (quiet+visitors.Timeout).Milliseconds():
			return t, err
		case t.Elapsed-since.Elapsed > forEdge.Milliseconds():
			return t, fmt.Errorf("requests still fail after %s: %s", forEdge, t.LastError)
		}
		if err := poll.Sleep(ctx, time.Second); err != nil {
			return t, err
		}
	}
}

// visitors starts, reads or stops the region's clients of a host, with the method POST, GET or DELETE.
func (p *Play) visitors(ctx context.Context, method, host string) (t visitors.Tally, err error) {
	req, err := http.NewRequestWithContext(ctx, method, p.Access.URL+"/sim/visitors?name="+url.QueryEscape(host), nil)
	if err != nil {
		return t, err
	}
	resp, err := http.DefaultClient.Do(req)
	if err != nil {
		return t, err
	}
	defer func() { _ = resp.Body.Close() }()
	if resp.StatusCode != http.StatusOK {
		text, _ := io.ReadAll(resp.Body)
		return t, errors.New(string(text))
	}
	err = json.NewDecoder(resp.Body).Decode(&t)
	return t, err
}
