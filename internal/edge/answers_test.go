package edge

import (
	"context"
	"crypto/x509"
	"net/http"
	"net/netip"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"bastide/internal/estate"
	"bastide/internal/poll"
)

func TestANodeReturnsToDNSWhenItAnswersLikeTheOthers(t *testing.T) {
	chain := []*x509.Certificate{{}}
	served := Answer{Chain: chain, Status: http.StatusOK}
	hangs := Answer{Chain: chain, Err: os.ErrDeadlineExceeded}

	for name, c := range map[string]struct {
		own, others Answer
		healthPath  string
		lasts, want time.Duration // how long the node gives its answer, and stays out of DNS
	}{
		"Cilium starts late":        {own: hangs, others: served, lasts: 30 * time.Second, want: 30 * time.Second},
		"the difference lasts":      {own: hangs, others: served, lasts: endless, want: answersWithin},
		"the application is down":   {own: hangs, others: hangs, lasts: endless},
		"this machine is kept out":  {own: Answer{Err: os.ErrDeadlineExceeded}, others: served, lasts: endless},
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
				r.Request = func(_ context.Context, at []netip.AddrPort, _, _ string) Answer {
					switch {
					case len(e.listed) != 1:
						t.Errorf("in DNS during a request: %v", e.listed)
					case at[0].Addr() != e.addresses["web-1"]:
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
			})
		})
	}
}

func TestANewNodeEntersARecordWhenItAnswersForItsHost(t *testing.T) {
	e := newPublicEdge(t, "web-1", "web-2")
	r := e.router(endless)
	r.Estate.Edge.Hosts = append(r.Estate.Edge.Hosts, estate.EdgeHost{Name: "api.example.org", HealthPath: "/health"})
	r.Cluster.Fresh = func(node string) bool { return node == "web-2" }
	record := r.Records[0]
	record.Name = "api.example.org"

	failures := 3
	r.Request = func(_ context.Context, at []netip.AddrPort, host, path string) Answer {
		if host+path != "api.example.org/health" {
			t.Errorf("it requests %s%s", host, path)
		}
		if at[0].Addr() == e.addresses["web-2"] && failures > 0 {
			failures--
			return Answer{Chain: []*x509.Certificate{{}}, Status: http.StatusGatewayTimeout}
		}
		return Answer{Status: http.StatusOK}
	}

	writtenInTime := false
	err := r.ChangeRecord(t.Context(), record, e.addresses, e.say, func() error {
		writtenInTime = failures == 0
		return nil
	})
	if err != nil || !writtenInTime {
		t.Errorf("the record was not written after the last failure (%v)", err)
	}
}
