package dns

import (
	"context"
	"crypto/tls"
	"io"
	"math/rand/v2"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
)

// Check is the health check of a record: each address gets a request for the URL, and passes if the answer
// has the text.
type Check struct {
	IPs         []netip.Addr `json:"ips"`
	URL         string       `json:"url"`
	MustContain string       `json:"must_contain"`
	UserAgent   string       `json:"user_agent"`
	Strategy    string       `json:"strategy"` // all, hashed or random
}

// Scaleway does not say how often it checks, or how long it waits. These are assumptions.
const (
	checkPeriod  = 10 * time.Second
	checkTimeout = 2 * time.Second // not scaled: it would test this host's processor
)

const (
	shortestPeriod = 200 * time.Millisecond
	forgetAfter    = 10 * time.Minute // without a question for so long, the checks of an address end
)

// target is one address of a check.
type target struct {
	at               netip.Addr
	url, text, agent string
}

// watch is the state of the health checks of one target.
type watch struct {
	checked chan struct{} // closed after the first check
	up      atomic.Bool
	asked   time.Time // under the server's lock
}

// healthy returns the records to answer for a record with a health check: the addresses that pass it. If none passes,
// the answer is the record's own address. If that one fails too, the answer is any of them.
func (s *Server) healthy(r Record) []Record {
	c := r.Check
	fallback, _ := netip.ParseAddr(r.Data)
	all := append(slices.Clone(c.IPs), fallback)
	watches := make([]*watch, len(all))
	for i, at := range all {
		watches[i] = s.watch(target{at, c.URL, c.MustContain, c.UserAgent})
	}
	var up []netip.Addr
	for i, w := range watches {
		<-w.checked
		if w.up.Load() && (i < len(c.IPs) || len(up) == 0) {
			up = append(up, all[i])
		}
	}
	switch {
	case len(up) == 0:
		up = []netip.Addr{all[rand.IntN(len(all))]}
	case c.Strategy == "hashed": // the region has one caller
		up = up[:1]
	case c.Strategy != "all":
		up = []netip.Addr{up[rand.IntN(len(up))]}
	}
	var out []Record
	for _, at := range up {
		out = append(out, Record{Name: r.Name, Type: r.Type, Data: at.String(), TTL: r.TTL})
	}
	return out
}

// watch returns the results of a target. The first question starts its checks.
func (s *Server) watch(t target) *watch {
	s.mu.Lock()
	defer s.mu.Unlock()
	w := s.watches[t]
	if w == nil {
		w = &watch{checked: make(chan struct{})}
		s.watches[t] = w
		go s.checkRepeatedly(t, w)
	}
	w.asked = time.Now()
	return w
}

func (s *Server) checkRepeatedly(t target, w *watch) {
	w.up.Store(s.passes(t))
	close(w.checked)
	for s.keepWatching(t, w) {
		select {
		case <-s.ctx.Done():
			return
		case <-time.After(max(s.opt.Clock.Scale(checkPeriod), shortestPeriod)):
			w.up.Store(s.passes(t))
		}
	}
}

// keepWatching says whether the checks of a target go on. It forgets a target that no question has needed for long.
func (s *Server) keepWatching(t target, w *watch) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if time.Since(w.asked) > forgetAfter {
		delete(s.watches, t)
	}
	return s.watches[t] == w
}

func (s *Server) passes(t target) bool {
	ctx, cancel := context.WithTimeout(s.ctx, checkTimeout)
	defer cancel()
	status, body, err := s.Get(ctx, t.at, t.url, t.agent)
	return err == nil && status == http.StatusOK && strings.Contains(body, t.text)
}

// Get asks one address for a URL, on a new connection. It follows no redirect and does not judge a certificate.
func (s *Server) Get(ctx context.Context, at netip.Addr, url, agent string) (status int, body string, err error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return 0, "", err
	}
	req.Header.Set("User-Agent", agent)
	transport := &http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{InsecureSkipVerify: true},
		DialContext: func(_ context.Context, _, address string) (net.Conn, error) {
			port, _ := strconv.Atoi(address[strings.LastIndexByte(address, ':')+1:])
			return s.opt.Dial(ctx, at, port)
		}}
	resp, err := transport.RoundTrip(req)
	if err != nil {
		return 0, "", err
	}
	defer func() { _ = resp.Body.Close() }()
	text, err := io.ReadAll(io.LimitReader(resp.Body, 1<<20))
	return resp.StatusCode, string(text), err
}
