package balancer

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"sync"
	"time"

	"bastide/internal/sim/clock"
	"bastide/internal/sim/fabric"
	"bastide/internal/sim/hardware"
)

// Checks and connections of a real balancer take up to seconds. Scaled down they would
// test this host's processor, so there is a minimum.
const (
	shortestDelay   = 200 * time.Millisecond
	shortestTimeout = 2 * time.Second
)

// errNoServer is why a connection leads nowhere.
var errNoServer = errors.New("no healthy server")

// pool has the servers of a backend and the results of their health checks.
type pool struct {
	set  *Set
	conf hardware.Backend
	legs []hardware.Attachment
	ctx  context.Context
	stop context.CancelFunc

	mu      sync.Mutex
	up      map[netip.Addr]bool
	checked map[netip.Addr]time.Time // since when a server that was checked is up or down
	next    int
}

// newPool starts the health checks. A server is down until a check succeeds, unless it is
// known to be up.
func newPool(s *Set, conf hardware.Backend, legs []hardware.Attachment, up map[netip.Addr]bool) *pool {
	p := &pool{set: s, conf: conf, legs: legs, up: map[netip.Addr]bool{}, checked: map[netip.Addr]time.Time{}}
	p.ctx, p.stop = context.WithCancel(context.Background())
	for _, a := range conf.Servers {
		if p.up[a] = up[a]; up[a] {
			p.checked[a] = time.Now()
		}
	}
	for a := range maps.Clone(p.up) { // a clone, for watching changes the map
		go p.watch(a)
	}
	return p
}

func (p *pool) close() { p.stop() }

// healthy lists the servers that pass their check, in the configured order.
func (p *pool) healthy() []netip.Addr {
	p.mu.Lock()
	defer p.mu.Unlock()
	var all []netip.Addr
	for _, a := range p.conf.Servers {
		if p.up[a] {
			all = append(all, a)
		}
	}
	return all
}

func (p *pool) health(a netip.Addr) hardware.Health {
	p.mu.Lock()
	defer p.mu.Unlock()
	return hardware.Health{Checked: !p.checked[a].IsZero(), Up: p.up[a], Since: p.checked[a]}
}

// dial connects to a healthy server. It repeats a failed connection like HAProxy
// (back_handle_st_cer in its src/backend.c): at once with the next server if the backend
// redispatches and has another one, or else after a pause with the same server.
func (p *pool) dial(ctx context.Context) (net.Conn, error) {
	to, _, err := p.turn(netip.Addr{})
	if err != nil {
		return nil, err
	}
	for retries := p.conf.Retries; ; retries-- {
		c, err := p.connect(ctx, to)
		if err == nil || retries <= 0 || ctx.Err() != nil {
			return c, err
		}
		another := false
		if p.conf.Redispatch {
			if next, others, err := p.turn(to); err == nil {
				to, another = next, others
			}
		}
		if !another {
			_ = p.set.clock.Wait(ctx, min(p.conf.ConnectTimeout, time.Second))
		}
	}
}

// turn returns the next healthy server in turn. It avoids the given one if there are
// others.
func (p *pool) turn(avoid netip.Addr) (server netip.Addr, others bool, err error) {
	servers := p.healthy()
	if rest := slices.DeleteFunc(slices.Clone(servers), func(a netip.Addr) bool { return a == avoid }); len(rest) > 0 {
		servers, others = rest, true
	}
	if len(servers) == 0 {
		return netip.Addr{}, false, errNoServer
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.next++
	return servers[(p.next-1)%len(servers)], others, nil
}

func (p *pool) connect(ctx context.Context, to netip.Addr) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, p.limit(p.conf.ConnectTimeout))
	defer cancel()
	return p.reach(ctx, netip.Addr{}, to, p.conf.Port)
}

// checker is the source of health checks, the provider's shared range. Scaleway does not
// document it, and one team opens that range for them (docs/develop/fidelity.md). Forwarded
// connections come from the balancer's own address, so a server has to admit both.
var checker = netip.MustParseAddr("100.64.0.1")

// reach connects from the balancer's own address in the server's network, or from the
// given one. Without a private address it reaches only public servers.
func (p *pool) reach(ctx context.Context, from, to netip.Addr, port int) (net.Conn, error) {
	if to.IsLoopback() {
		var d net.Dialer
		return d.DialContext(ctx, "tcp", netip.AddrPortFrom(to, uint16(port)).String())
	}
	if p.set.fabric.IsPublic(to) {
		return p.set.fabric.DialPublic(ctx, fabric.Stranger, to, port)
	}
	leg, ok := closest(p.legs, to)
	if !ok {
		return nil, fmt.Errorf("%s: the load balancer is in no private network", to)
	}
	if !from.IsValid() {
		from = leg.Address
	}
	return p.set.fabric.Dial(ctx, leg.NetworkID, from, to, port)
}

// closest finds the attachment for an address. Attachments have no subnets here. Their
// subnets do not overlap, so the longest common prefix finds the right one.
func closest(legs []hardware.Attachment, to netip.Addr) (hardware.Attachment, bool) {
	var best hardware.Attachment
	shared := -1
	for _, leg := range legs {
		if n := commonBits(leg.Address, to); n > shared {
			best, shared = leg, n
		}
	}
	return best, shared >= 0
}

// commonBits is the length of two addresses' common prefix, -1 if they are of different
// families.
func commonBits(a, b netip.Addr) int {
	if !a.IsValid() || a.BitLen() != b.BitLen() {
		return -1
	}
	for n := a.BitLen(); n > 0; n-- {
		if p, err := a.Prefix(n); err == nil && p.Contains(b) {
			return n
		}
	}
	return 0
}

func (p *pool) limit(d time.Duration) time.Duration {
	return max(p.set.clock.Scale(d), shortestTimeout)
}

// watch checks one server until the pool ends. One success makes it healthy. As many
// failures as there are retries make it unhealthy.
func (p *pool) watch(a netip.Addr) {
	failures := 0
	for {
		err := p.check(a)
		if p.ctx.Err() != nil {
			return
		}
		p.mu.Lock()
		was := p.up[a]
		if err == nil {
			failures, p.up[a] = 0, true
		} else if failures++; failures >= max(1, p.conf.CheckRetries) {
			p.up[a] = false
		}
		now := p.up[a]
		if p.checked[a].IsZero() || was != now {
			p.checked[a] = time.Now()
		}
		p.mu.Unlock()
		if was != now {
			p.set.log.Info("load balancer health", "server", a, "healthy", now, "err", err)
		}
		t := time.NewTimer(p.delay(now == (err == nil)))
		select {
		case <-p.ctx.Done():
			t.Stop()
			return
		case <-t.C:
		}
	}
}

// delay is the time until the next check. A server that is about to go down gets the whole delay.
func (p *pool) delay(settled bool) time.Duration {
	d := max(p.set.clock.Scale(p.conf.CheckDelay), shortestDelay)
	if settled {
		return clock.UntilBeat(d)
	}
	return d
}

// check checks a server once. It connects only if the network does not know the answer.
func (p *pool) check(a netip.Addr) error {
	port := p.conf.CheckPort
	if port == 0 {
		port = p.conf.Port
	}
	from := checker
	if other := p.set.OtherChecker; other != nil && other() {
		from = netip.MustParseAddr("198.18.0.1")
	}

	leg, _ := closest(p.legs, a) // without one, no port is open
	switch status, open := p.set.fabric.Check(leg.NetworkID, from, a, port); {
	case !open || p.conf.CheckHTTPS:
	case !p.conf.CheckHTTP:
		return nil
	case status != nil:
		return p.judge(status())
	}
	return p.ask(from, a, port)
}

// ask connects, and for HTTP or HTTPS asks for the URI without judging the certificate.
func (p *pool) ask(from, a netip.Addr, port int) error {
	ctx, cancel := context.WithTimeout(p.ctx, p.limit(p.conf.CheckTimeout))
	defer cancel()

	c, err := p.reach(ctx, from, a, port)
	if err != nil {
		return err
	}
	defer c.Close()
	if !p.conf.CheckHTTP && !p.conf.CheckHTTPS {
		return nil
	}
	uri := p.conf.CheckURI
	if uri == "" {
		uri = "/"
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+netip.AddrPortFrom(a, uint16(port)).String()+uri, nil)
	if err != nil {
		return err
	}
	if p.conf.CheckHTTP {
		req.URL.Scheme = "http"
	}
	t := &http.Transport{
		DialContext:       func(context.Context, string, string) (net.Conn, error) { return c, nil },
		TLSClientConfig:   &tls.Config{InsecureSkipVerify: true}, // as Scaleway's checks do
		DisableKeepAlives: true,
	}
	resp, err := t.RoundTrip(req)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	_, _ = io.Copy(io.Discard, io.LimitReader(resp.Body, 1<<20))
	return p.judge(resp.StatusCode)
}

// judge returns an error unless an HTTP status is the expected one.
func (p *pool) judge(status int) error {
	want := p.conf.CheckCode
	if want == 0 {
		want = http.StatusOK
	}
	if status != want {
		return fmt.Errorf("status %d, not %d", status, want)
	}
	return nil
}
