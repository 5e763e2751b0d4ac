// Package visitors plays clients on the internet that ask for one name again and again, and counts the requests
// that fail. Each client keeps an answer of DNS for its whole TTL, in real time, and takes its addresses in turn.
// It opens a connection for each request, and repeats none.
package visitors

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"strings"
	"sync"
	"time"

	"bastide/internal/sim/dns"
)

// The load: each client sends one request a second.
const (
	Clients = 10
	period  = time.Second
	Timeout = 3 * time.Second
)

// ServedBy begins the page of a stand-in for the proxy. The name of its node follows.
const ServedBy = "served by "

// Tally is what the clients saw. Times count from their start to the begin of a request.
type Tally struct {
	Requests     int            `json:"requests"`
	Failed       int            `json:"failed"`
	FirstFailure int64          `json:"firstFailureMs"`
	LastFailure  int64          `json:"lastFailureMs"`
	LastError    string         `json:"lastError,omitempty"`
	Elapsed      int64          `json:"elapsedMs"`
	TTL          int            `json:"ttl"`   // of the last answer, in seconds
	Nodes        map[string]int `json:"nodes"` // how many requests each stand-in served
}

// Crowd is the clients of a region. It serves /sim/visitors.
type Crowd struct {
	Names *dns.Server

	mu  sync.Mutex
	run *run
}

// run is one start of the clients, with what they have seen since.
type run struct {
	name  string
	names *dns.Server
	began time.Time
	stop  context.CancelFunc

	mu    sync.Mutex
	tally Tally
}

// ServeHTTP starts new clients for POST with a name, and ends them for DELETE. It answers with the tally.
func (c *Crowd) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	c.mu.Lock()
	defer c.mu.Unlock()
	name := req.URL.Query().Get("name")
	if req.Method == http.MethodPost && !c.Names.Resolve(name, "A").Ours {
		http.Error(w, fmt.Sprintf("no zone of the region has the name %q", name), http.StatusBadRequest)
		return
	}
	if req.Method != http.MethodGet && c.run != nil {
		c.run.stop()
	}
	if req.Method == http.MethodPost {
		c.run = start(c.Names, name)
	}
	if c.run == nil {
		http.Error(w, "there are no visitors: POST /sim/visitors?name=HOST starts them", http.StatusNotFound)
		return
	}
	c.run.mu.Lock()
	defer c.run.mu.Unlock()
	c.run.tally.Elapsed = time.Since(c.run.began).Milliseconds()
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(c.run.tally)
}

// Close ends the clients.
func (c *Crowd) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.run != nil {
		c.run.stop()
	}
	return nil
}

// maxRunTime ends clients that nobody has stopped.
const maxRunTime = time.Hour

func start(names *dns.Server, name string) *run {
	ctx, stop := context.WithTimeout(context.Background(), maxRunTime)
	r := &run{name: name, names: names, began: time.Now(), stop: stop, tally: Tally{Nodes: map[string]int{}}}
	for i := range Clients {
		go r.client(ctx, i)
	}
	return r
}

// client sends one request a period until the context ends. Client number i begins a part of a period late, and keeps
// its first answer for only a part of the TTL, so that the clients do not all act at the same time.
func (r *run) client(ctx context.Context, i int) {
	var addresses []netip.Addr
	var expires time.Time
	wait := period * time.Duration(i) / Clients
	for n := 0; ; n++ {
		select {
		case <-ctx.Done():
			return
		case <-time.After(wait):
		}
		wait = period
		ttl := 0
		if !time.Now().Before(expires) {
			answer := r.names.Resolve(r.name, "A")
			if addresses = answer.Addresses(); len(addresses) > 0 {
				ttl = answer.Records[0].TTL
			}
			keep := time.Duration(ttl) * time.Second
			if n == 0 {
				keep = keep * time.Duration(i+1) / Clients
			}
			expires = time.Now().Add(keep)
		}
		if len(addresses) == 0 {
			r.count(time.Now(), 0, "", errors.New("the name has no address"))
			continue
		}
		go r.visit(ctx, addresses[n%len(addresses)], ttl)
	}
}

func (r *run) visit(ctx context.Context, at netip.Addr, ttl int) {
	call, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	began := time.Now()
	status, body, err := r.names.Get(call, at, "https://"+r.name+"/", "visitor")
	if err == nil && status >= http.StatusInternalServerError {
		err = fmt.Errorf("%s answers with status %d", at, status)
	}
	if ctx.Err() == nil {
		r.count(began, ttl, body, err)
	}
}

func (r *run) count(began time.Time, ttl int, body string, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	t := &r.tally
	at := began.Sub(r.began).Milliseconds()
	t.Requests++
	if ttl > 0 {
		t.TTL = ttl
	}
	if err == nil {
		if node, named := strings.CutPrefix(body, ServedBy); named {
			t.Nodes[node]++
		}
		return
	}
	t.Failed++
	if t.Failed == 1 || at < t.FirstFailure {
		t.FirstFailure = at
	}
	t.LastFailure = max(t.LastFailure, at)
	t.LastError = err.Error()
}
