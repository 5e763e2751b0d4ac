package dns

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/net/dns/dnsmessage"

	"bastide/internal/sim/clock"
)

// serve has one zone. Each address answers with what says holds for it, or refuses.
func serve(t *testing.T, says *sync.Map, zone ...Record) *Server {
	t.Helper()
	s := New(Options{Clock: clock.New(100),
		Zone: func(name string) ([]Record, bool) { return zone, strings.HasSuffix("."+name, ".example.org") },
		Dial: func(ctx context.Context, to netip.Addr, _ int) (net.Conn, error) {
			at, there := says.Load(to.String())
			if !there {
				return nil, net.ErrClosed
			}
			return new(net.Dialer).DialContext(ctx, "tcp", at.(string))
		}})
	t.Cleanup(func() { _ = s.Close() })
	return s
}

func data(a Answer) string {
	var all []string
	for _, r := range a.Records {
		all = append(all, r.Data)
	}
	return strings.Join(slices.Sorted(slices.Values(all)), " ")
}

func TestResolve(t *testing.T) {
	s := serve(t, nil,
		Record{Name: "example.org", Type: "A", Data: "192.0.2.1"}, Record{Name: "example.org", Type: "A", Data: "192.0.2.2"},
		Record{Name: "*.apps.example.org", Type: "A", Data: "192.0.2.3"}, Record{Name: "text.apps.example.org", Type: "TXT", Data: `"x"`},
		Record{Name: "www.example.org", Type: "CNAME", Data: "example.org."}, Record{Name: "loop.example.org", Type: "ALIAS", Data: "loop.example.org."})
	for _, c := range []struct {
		name, want   string
		ours, exists bool
	}{
		{"Example.org.", "192.0.2.1 192.0.2.2", true, true},
		{"a.b.apps.example.org", "192.0.2.3", true, true},
		{"text.apps.example.org", "", true, true},
		{"a.text.apps.example.org", "", true, false},
		{"apps.example.org", "", true, true},
		{"www.example.org", "192.0.2.1 192.0.2.2 example.org.", true, true},
		{"loop.example.org", "", true, true},
		{"none.example.org", "", true, false},
		{"example.com", "", false, false},
	} {
		if a := s.Resolve(c.name, "A"); data(a) != c.want || a.Ours != c.ours || a.Exists != c.exists {
			t.Errorf("%s: %+v", c.name, a)
		}
	}
	m, ours := s.Reply(dnsmessage.Message{
		Questions: []dnsmessage.Question{{Name: dnsmessage.MustNewName("www.example.org."), Type: dnsmessage.TypeA, Class: dnsmessage.ClassINET}},
	})
	if _, err := m.Pack(); err != nil || !ours || len(m.Answers) != 3 || m.Answers[0].Header.Type != dnsmessage.TypeCNAME {
		t.Errorf("reply %+v: %v", m, err)
	}
}

func TestOnlyHealthyAddressesAreAnswered(t *testing.T) {
	page := func(text string) string {
		s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.Host == "app.example.org" && r.URL.Path == "/ping" {
				_, _ = w.Write([]byte(text))
			}
		}))
		t.Cleanup(s.Close)
		return s.Listener.Addr().String()
	}
	good := page("OK")
	bad := page("no")
	says := &sync.Map{}
	for _, at := range []string{"192.0.2.1", "192.0.2.2", "192.0.2.9"} {
		says.Store(at, good)
	}
	s := serve(t, says,
		Record{Name: "app.example.org", Type: "A", Data: "192.0.2.9", Check: &Check{URL: "http://app.example.org/ping", MustContain: "OK",
			Strategy: "all", IPs: []netip.Addr{netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("192.0.2.2")}}})
	await := func(want string) {
		for data(s.Resolve("app.example.org", "A")) != want {
			time.Sleep(10 * time.Millisecond)
		}
	}
	await("192.0.2.1 192.0.2.2")
	says.Store("192.0.2.1", bad)
	await("192.0.2.2")
	says.Delete("192.0.2.2")
	await("192.0.2.9")
	says.Delete("192.0.2.9")
	await("192.0.2.1") // any of the three
}
