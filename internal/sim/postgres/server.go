package postgres

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"bastide/internal/sim/hardware"
)

// patience is how long a client waits for an engine to start, in real time.
const patience = 2 * time.Minute

// server is one database: its endpoints, and its engine after the first connection.
type server struct {
	id   string
	room *Servers
	ctx  context.Context // ends with close
	end  context.CancelFunc
	wg   sync.WaitGroup

	mu     sync.Mutex
	wanted hardware.Database
	open   map[place]net.Listener
	conns  map[net.Conn]place // by the endpoint that they came through

	work   sync.RWMutex // held while the engine is started or changed
	engine *engine
}

// place is where an endpoint is.
type place struct {
	network string
	address netip.Addr
	port    int
}

func newServer(room *Servers, id string) *server {
	s := &server{id: id, room: room, open: map[place]net.Listener{}, conns: map[net.Conn]place{}}
	s.ctx, s.end = context.WithCancel(room.ctx)
	return s
}

func (s *server) apply(d hardware.Database) {
	s.mu.Lock()
	s.wanted = d
	s.listen(d.Endpoints)
	s.mu.Unlock()
	s.work.Lock()
	defer s.work.Unlock()
	if s.engine == nil || !s.engine.runs() {
		return // the next start uses the new state
	}
	ctx, cancel := context.WithTimeout(s.ctx, patience)
	defer cancel()
	if err := s.engine.become(ctx, d); err != nil {
		s.complain("a database did not take its configuration", err)
	}
}

func (s *server) complain(what string, err error) {
	if s.ctx.Err() == nil {
		s.room.opt.Log.Error("simulated region: "+what, "database", s.id, "error", err)
	}
}

// listen opens the given endpoints and closes others. The lock must be held.
func (s *server) listen(endpoints []hardware.DatabaseEndpoint) {
	wanted := map[place]bool{}
	for _, e := range endpoints {
		p := place{e.NetworkID, e.Address, e.Port}
		wanted[p] = true
		if _, ok := s.open[p]; ok {
			continue
		}
		l, err := s.listenAt(p)
		if err != nil {
			s.complain("an endpoint of a database could not be opened", err)
			continue
		}
		s.open[p] = l
		if l != nil {
			s.wg.Go(func() { s.accept(p, l) })
		}
	}
	for p, l := range s.open {
		if !wanted[p] {
			s.shut(p, l)
		}
	}
}

// listenAt listens at an address. Without PostgreSQL it refuses connections.
func (s *server) listenAt(p place) (net.Listener, error) {
	if p.network != "" {
		s.room.opt.Fabric.HostUp(p.network, p.address)
	}
	switch {
	case s.room.opt.Programs == "":
		return nil, nil
	case p.network == "":
		return s.room.opt.Fabric.ListenPublic(netip.AddrPortFrom(p.address, uint16(p.port)))
	}
	return s.room.opt.Fabric.Listen(p.network, p.address, p.port)
}

// shut closes an endpoint with its connections. The lock must be held.
func (s *server) shut(p place, l net.Listener) {
	if l != nil {
		_ = l.Close()
	}
	if p.network != "" {
		s.room.opt.Fabric.HostDown(p.network, p.address)
	}
	for c, through := range s.conns {
		if through == p {
			_ = c.Close()
		}
	}
	delete(s.open, p)
}

func (s *server) accept(p place, l net.Listener) {
	for {
		c, err := l.Accept()
		if err != nil {
			return // it was closed
		}
		if !s.admits(p, c.RemoteAddr()) || !s.track(c, p) {
			_ = c.Close()
			continue
		}
		s.wg.Go(func() {
			defer s.untrack(c)
			s.lead(c, p)
		})
	}
}

// admits applies a public endpoint's access list. Clients from 127.0.0.1 count as inside
// the first allowed range, as at the bastion.
func (s *server) admits(p place, from net.Addr) bool {
	if p.network != "" {
		return true
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	at := slices.IndexFunc(s.wanted.Endpoints, func(e hardware.DatabaseEndpoint) bool {
		return place{e.NetworkID, e.Address, e.Port} == p
	})
	if at < 0 || len(s.wanted.Endpoints[at].Allow) == 0 {
		return false
	}
	client, err := netip.ParseAddrPort(from.String())
	if err != nil {
		return false
	}
	a := client.Addr().Unmap()
	return a == netip.AddrFrom4([4]byte{127, 0, 0, 1}) ||
		slices.ContainsFunc(s.wanted.Endpoints[at].Allow, func(r netip.Prefix) bool { return r.Contains(a) })
}

// track remembers a connection, unless the database has ended or the endpoint has closed.
func (s *server) track(c net.Conn, p place) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, open := s.open[p]; !open || s.ctx.Err() != nil {
		return false
	}
	s.conns[c] = p
	return true
}

func (s *server) untrack(c net.Conn) {
	_ = c.Close()
	s.mu.Lock()
	delete(s.conns, c)
	s.mu.Unlock()
}

// lead connects a client with the engine, which it starts if necessary.
func (s *server) lead(client net.Conn, p place) {
	ctx, cancel := context.WithTimeout(s.ctx, patience)
	defer cancel()
	address, err := s.ready(ctx)
	if err != nil {
		s.complain("PostgreSQL did not start", err)
		return
	}
	var d net.Dialer
	back, err := d.DialContext(ctx, "tcp", address)
	if err != nil {
		s.complain("PostgreSQL does not answer", err)
		return
	}
	defer s.untrack(back)
	if !s.track(back, p) {
		return
	}
	s.wg.Go(func() {
		_, _ = io.Copy(back, client)
		_ = back.Close()
	})
	_, _ = io.Copy(client, back)
}

// ready starts the engine if it does not run, and returns its address.
func (s *server) ready(ctx context.Context) (string, error) {
	s.work.Lock()
	defer s.work.Unlock()
	if s.ctx.Err() != nil {
		return "", s.ctx.Err()
	}
	s.mu.Lock()
	wanted := s.wanted
	s.mu.Unlock()
	if s.engine == nil {
		e, err := newEngine(ctx, cmp.Or(s.room.opt.Engines[wanted.Engine], s.room.opt.Programs))
		if err != nil {
			return "", err
		}
		s.engine = e
	}
	if s.engine.runs() {
		return s.engine.address(), nil
	}
	if err := s.engine.start(ctx, wanted); err != nil {
		return "", err
	}
	if err := s.engine.become(ctx, wanted); err != nil {
		return "", errors.Join(err, s.engine.stop())
	}
	return s.engine.address(), nil
}

func (s *server) close() {
	s.end()
	s.mu.Lock()
	for p, l := range s.open {
		s.shut(p, l)
	}
	for c := range s.conns {
		_ = c.Close()
	}
	s.mu.Unlock()
	s.work.Lock()
	if s.engine != nil {
		if err := errors.Join(s.engine.stop(), s.engine.forget()); err != nil {
			s.room.opt.Log.Error("simulated region: a database left something behind", "database", s.id, "error", err)
		}
	}
	s.work.Unlock()
	s.wg.Wait()
}
