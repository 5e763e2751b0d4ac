package edge

import (
	"context"
	"crypto/x509"
	"net/http"
	"net/netip"
	"os"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"bastide/internal/estate"
	"bastide/internal/plan/blueprint"
	"bastide/internal/poll"
)

func TestANodeReturnsToDNSWhenItAnswersLikeTheOthers(t *testing.T) {
	chain := []*x509.Certificate{{}}
	served := Answer{Chain: chain, Status: http.StatusOK}
	hangs := Answer{Chain: chain, Err: os.ErrDeadlineExceeded}
	silent := Answer{Err: os.ErrDeadlineExceeded}

	for name, c := range map[string]struct {
		own, others Answer
		healthPath  string
		lasts, want time.Duration // how long the node gives its answer, and stays out of DNS
	}{
		"Cilium starts late":        {own: hangs, others: served, lasts: 30 * time.Second, want: 30 * time.Second},
		"the routes load late":      {own: Answer{Chain: chain, Mark: estate.EdgeNoRoute}, others: served, lasts: time.Minute, want: time.Minute},
		"the difference lasts":      {own: hangs, others: served, lasts: endless, want: answersWithin},
		"the application is down":   {own: hangs, others: hangs, lasts: endless},
		"this machine is kept out":  {own: silent, others: silent, lasts: endless},
		"the proxy listens late":    {own: silent, others: served, lasts: time.Minute, want: time.Minute},
		"the path is now closed":    {own: Answer{Chain: chain, Mark: estate.EdgeClosed}, others: served, lasts: endless},
		"the host wants no request": {own: hangs, others: served, lasts: endless, healthPath: estate.NoHealthPath},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { // its clock is simulated
				e := newPublicEdge(t, "web-1", "web-2")
				e.listed = e.listed[1:]
				r := e.router(endless)
				r.Pauses = poll.Pauses{Min: time.Second, Max: time.Second}
				r.Estate.Edge.Hosts[0].HealthPath = c.healthPath

				begun := time.Now()
				r.Request = func(_ context.Context, at netip.AddrPort, _, _ string) Answer {
					switch {
					case len(e.listed) != 1:
						t.Errorf("in DNS during a request: %v", e.listed)
					case at.Addr() != e.addresses["web-1"]:
						return c.others
					case time.Since(begun) < c.lasts:
						return c.own
					}
					return served
				}

				err := r.Resume(t.Context(), "web-1", e.say)
				if waited := time.Since(begun); err != nil || len(e.listed) != 2 || waited.Round(10*time.Second) != c.want {
					t.Errorf("in DNS after %s: %v, want both after %s (%v)", waited, e.listed, c.want, err)
				}
				if warned := len(e.warnings) > 0; warned != (c.want == answersWithin) {
					t.Errorf("the warnings are %q", e.warnings)
				}
			})
		})
	}
}

// failsFor returns a Requester for which one node cannot reach pods at first.
func (e *publicEdge) failsFor(node string, lasts time.Duration) Requester {
	begun := time.Now()
	return func(_ context.Context, at netip.AddrPort, _, _ string) Answer {
		answer := Answer{Chain: []*x509.Certificate{{}}, Status: http.StatusOK}
		if at.Addr() == e.addresses[node] && time.Since(begun) < lasts {
			answer.Status = http.StatusGatewayTimeout
		}
		return answer
	}
}

func TestANodeWhoseProxyEndsDuringTheComparisonStaysOutOfDNS(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := newPublicEdge(t, "web-1", "web-2")
		e.listed = e.listed[1:]
		r := e.router(time.Minute)
		r.Pauses = poll.Pauses{Min: time.Second, Max: time.Second}

		request := e.failsFor("web-1", endless)
		r.Request = func(ctx context.Context, at netip.AddrPort, host, path string) Answer {
			e.pods[0].Status.Conditions = nil
			return request(ctx, at, host, path)
		}

		err := r.Resume(t.Context(), "web-1", e.say)
		if err == nil || len(e.listed) != 1 || len(e.warnings) > 0 {
			t.Fatalf("in DNS: %v, with the warnings %q (%v)", e.listed, e.warnings, err)
		}
		wantWords(t, err.Error(), "stays out of DNS")
	})
}

func TestANodeThatWasBrokenBeforeItsRebootIsComparedToo(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := newPublicEdge(t, "web-1", "web-2")
		e.pods[0].Status.Conditions = nil
		r := e.router(endless)
		r.Pauses = poll.Pauses{Min: time.Second, Max: time.Second}
		away, err := r.Leave(t.Context(), "web-1", e.say)
		if err != nil {
			t.Fatal(err)
		}

		e.pods[0].Status = e.pods[1].Status
		r.Request = e.failsFor("web-1", time.Minute)
		begun := time.Now()
		err = away.Return(t.Context())

		if waited := time.Since(begun); err != nil || len(e.listed) != 2 || waited.Round(10*time.Second) != time.Minute {
			t.Errorf("in DNS after %s: %v, want both after a minute (%v)", waited, e.listed, err)
		}
	})
}

func TestNewNodesEnterRecordsWhenTheyAnswerLikeTheNodeThatLeaves(t *testing.T) {
	for lasts, want := range map[time.Duration]time.Duration{time.Minute: time.Minute, endless: answersWithin} {
		synctest.Test(t, func(t *testing.T) {
			e := newPublicEdge(t, "web-1", "web-2", "old-1")
			r := e.router(endless)
			r.Pauses = poll.Pauses{Min: time.Second, Max: time.Second}
			r.Records[0].Spec = blueprint.DNSRecord{Nodes: e.names[:2]}
			r.Estate.Edge.Hosts = append(r.Estate.Edge.Hosts, estate.EdgeHost{Name: "api.example.org", HealthPath: "/health"})
			r.Cluster.Fresh = func(node string) bool { return node != "old-1" }

			begun := time.Now()
			r.Request = func(_ context.Context, at netip.AddrPort, host, path string) Answer {
				chain := []*x509.Certificate{{}}
				passed := time.Since(begun)
				switch {
				case passed > 10*time.Second && passed < 20*time.Second: // this machine's line is down
					return Answer{Err: os.ErrDeadlineExceeded}
				case host+path != "api.example.org/health":
					return Answer{Chain: chain, Mark: estate.EdgeNoRoute}
				case at.Addr() != e.addresses["old-1"] && passed < lasts:
					return Answer{Chain: chain, Status: http.StatusGatewayTimeout}
				}
				return Answer{Chain: chain, Status: http.StatusOK}
			}

			for _, host := range r.Estate.Edge.Hosts {
				var waited time.Duration
				err := r.ChangeRecord(t.Context(), r.Records[0], e.addresses, e.say, func() error {
					waited = time.Since(begun)
					return nil
				})
				if err != nil || waited.Round(10*time.Second) != want {
					t.Errorf("the record of %s was written after %s, want %s (%v)", host.Name, waited, want, err)
				}
			}
		})
	}
}

func TestANodeIsAskedForAPathThatLeadsToPods(t *testing.T) {
	s := newShop(t, 1)
	s.edit("ingresses", `"/"`, `"/shop"`)
	s.objects["httproutes"] = `{"metadata": {"namespace": "web", "name": "redirect"}, "spec": {
		"parentRefs": [{"namespace": "bastide-edge", "name": "edge"}], "rules": [{"filters": [{"type": "RequestRedirect"}]}]}}`
	r := &Router{Estate: s.check.Estate, Cluster: Cluster{Connect: s.connect}}

	want := []page{{s.host().Name, "/shop"}}
	if got := r.choosePages(t.Context()); !slices.Equal(got, want) {
		t.Errorf("it asks for %v, want %v", got, want)
	}
}
