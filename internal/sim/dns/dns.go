// Package dns resolves the names of the region's zones as Scaleway's name servers do. That includes
// records with a health check.
package dns

import (
	"context"
	"math/rand/v2"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"

	"bastide/internal/sim/clock"
)

// Record is one line of a zone.
type Record struct {
	Name  string `json:"name"` // in full, in lower case, without a final dot
	Type  string `json:"type"`
	Data  string `json:"data"` // with a check: the address for the case that all others fail
	TTL   int    `json:"ttl"`
	Check *Check `json:"-"`
}

// Answer is what the name servers say.
type Answer struct {
	Ours    bool     `json:"ours"`   // a zone of the region has the name, or would have it
	Exists  bool     `json:"exists"` // false is NXDOMAIN
	Records []Record `json:"records"`
}

// Addresses are those of the answer's A records, in its order.
func (a Answer) Addresses() (all []netip.Addr) {
	for _, r := range a.Records {
		if at, err := netip.ParseAddr(r.Data); err == nil && r.Type == "A" {
			all = append(all, at)
		}
	}
	return all
}

// Options configures the name servers.
type Options struct {
	Clock clock.Clock
	// Zone returns the published records of the innermost zone that holds a name.
	Zone func(name string) (records []Record, found bool)
	// Dial connects a health check. It must reach nothing outside the region.
	Dial func(ctx context.Context, to netip.Addr, port int) (net.Conn, error)
}

// Server is the name servers of all zones.
type Server struct {
	Elsewhere Elsewhere // its names win over those of the zones

	opt  Options
	ctx  context.Context
	stop context.CancelFunc

	mu      sync.Mutex
	watches map[target]*watch
}

// New starts the name servers.
func New(o Options) *Server {
	s := &Server{opt: o, watches: map[target]*watch{}}
	s.ctx, s.stop = context.WithCancel(context.Background())
	return s
}

// Close ends the health checks.
func (s *Server) Close() error {
	s.stop()
	return nil
}

// longestChain is how many aliases one answer follows, so that a loop of them ends.
const longestChain = 8

// Resolve answers a question for records of one type, such as A. It follows aliases inside the region's zones.
func (s *Server) Resolve(name, kind string) Answer {
	return s.resolve(canonical(name), kind, longestChain)
}

func canonical(name string) string { return strings.ToLower(strings.TrimSuffix(name, ".")) }

func (s *Server) resolve(name, kind string, depth int) Answer {
	zone, ours := s.Elsewhere.Zone(name)
	if !ours {
		zone, ours = s.opt.Zone(name)
	}
	if !ours || depth == 0 {
		return Answer{Ours: ours}
	}
	records, exists := match(zone, name)
	a := Answer{Ours: true, Exists: exists}
	var own []Record
	for _, r := range records {
		r.Name = name
		switch {
		case r.Type == kind && r.Check != nil:
			own = append(own, s.healthy(r)...)
		case r.Type == kind:
			own = append(own, r)
		case r.Type == "CNAME":
			a.Records = append([]Record{r}, s.resolve(canonical(r.Data), kind, depth-1).Records...)
		case r.Type == "ALIAS" && (kind == "A" || kind == "AAAA"):
			for _, found := range s.resolve(canonical(r.Data), kind, depth-1).Records {
				if found.Type == kind {
					own = append(own, Record{Name: name, Type: kind, Data: found.Data, TTL: r.TTL})
				}
			}
		}
	}
	rand.Shuffle(len(own), func(i, j int) { own[i], own[j] = own[j], own[i] })
	a.Records = append(a.Records, own...)
	return a
}

// match finds the records of a name. A wildcard stands in only below the nearest name that exists (RFC 4592).
func match(zone []Record, name string) (records []Record, exists bool) {
	named := func(name string) []Record {
		return slices.DeleteFunc(slices.Clone(zone), func(r Record) bool { return r.Name != name })
	}
	there := func(name string) bool {
		return slices.ContainsFunc(zone, func(r Record) bool { return r.Name == name || strings.HasSuffix(r.Name, "."+name) })
	}
	if there(name) {
		return named(name), true
	}
	for _, parent, ok := strings.Cut(name, "."); ok; _, parent, ok = strings.Cut(parent, ".") {
		if there(parent) {
			records = named("*." + parent)
			break
		}
	}
	return records, len(records) > 0
}
