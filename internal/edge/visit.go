package edge

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"slices"
	"time"

	"bastide/internal/estate"
	"bastide/internal/poll"
)

// Pace has the times of the requests. All hosts are asked at once, so they share each limit.
type Pace struct {
	Connect time.Duration // for a connection with its handshake
	Answer  time.Duration // for all requests to a host
	Retry   time.Duration // before a failure is confirmed
}

// UsualPace retries after the two seconds in which Traefik loads a change.
var UsualPace = Pace{Connect: 4 * time.Second, Answer: 10 * time.Second, Retry: 2 * time.Second}

const (
	noCertificate = "there is no certificate"
	notListed     = "cidrs may keep this machine out"
)

// visit is the result of asking the edge for one host. At most one of failure and unchecked is set.
type visit struct {
	Answer
	path      string
	failure   string // why a visitor does not get the site
	unchecked string // why the request shows nothing
	displaced bool   // the failure is that the proxy uses another certificate
}

func (v visit) succeeded() bool { return v.failure == "" && v.unchecked == "" }

// unreached says that there was no connection to the edge.
func (v visit) unreached() bool { return v.Err != nil && v.Chain == nil }

// blocked says that this machine cannot ask for the host, although another one may.
func (v visit) blocked() bool { return v.unreached() || v.unchecked == notListed }

// visitor asks the addresses of the edge with the names of the hosts. It uses no DNS, so no CDN can hide a failure.
type visitor struct {
	addresses    []netip.AddrPort
	pace         Pace
	roots        func() *x509.CertPool
	certificates []Certificate
}

// visit requests a path. If that fails at a host that has answered before, a request for the second path decides.
func (v visitor) visit(ctx context.Context, h estate.EdgeHost, path, second string) visit {
	if len(v.addresses) == 0 {
		return visit{unchecked: "the edge has no address"}
	}
	ctx, cancel := context.WithTimeoutCause(ctx, v.pace.Answer, fmt.Errorf("bastide has waited for %s", v.pace.Answer))
	defer cancel()

	first := v.once(ctx, h, path)
	if first.failure == "" || second == "" {
		return first
	}

	if second == path {
		_ = poll.Sleep(ctx, v.pace.Retry)
	}
	if again := v.once(ctx, h, second); again.unchecked == "" {
		return again
	}
	if second != path && errors.Is(ctx.Err(), context.DeadlineExceeded) {
		first.failure, first.unchecked = "", first.failure
	}
	return first
}

func (v visitor) once(ctx context.Context, h estate.EdgeHost, path string) visit {
	connecting, cancel := context.WithTimeout(ctx, v.pace.Connect)
	defer cancel()
	conn, err := connect(connecting, v.addresses, h.Name)
	if err != nil {
		return visit{Answer: Answer{Err: err}, path: path, unchecked: err.Error()}
	}

	got := visit{Answer: Request(ctx, conn, h.Name, path), path: path}
	if got.Mark == estate.EdgeStandIn {
		got.unchecked = "simulated nodes run no proxy"
		return got
	}

	issued, invalid := v.checkCertificate(h.Name, got.Answer)
	switch {
	case invalid != nil && !issued: // checkCertificates says why
		got.unchecked = noCertificate
	case invalid != nil:
		got.failure = "the proxy does not use its certificate: " + invalid.Error()
		got.displaced = true
	case path == "":
		got.unchecked = "there is no path to request"
	case got.Status == http.StatusForbidden && got.Mark == "" && len(h.CIDRs) > 0:
		got.unchecked = notListed
	case got.Failure() != "":
		got.failure = "a request for " + path + " " + got.Failure()
	}
	return got
}

// checkCertificate also accepts the certificate that cert-manager has got from an authority which this machine does
// not know, such as the staging server of Let's Encrypt. issued says that cert-manager has a valid one.
func (v visitor) checkCertificate(host string, a Answer) (issued bool, invalid error) {
	at := slices.IndexFunc(v.certificates, func(c Certificate) bool { return c.Host == host })
	if at >= 0 && a.Chain[0].NotAfter.Equal(v.certificates[at].Expires) {
		return true, a.Chain[0].VerifyHostname(host)
	}
	return at >= 0, a.VerifyCertificate(host, v.roots())
}

// choosePath returns the path to request, or "". The one that answered before is kept while it has a route, so that a
// working backend does not hide one that has broken. Otherwise the shortest path with a working backend is taken.
func choosePath(h estate.EdgeHost, all []backend, before string) (path, second string) {
	switch {
	case h.HealthPath == estate.NoHealthPath:
		return "", ""
	case h.HealthPath != "":
		path = h.HealthPath
	default:
		path = cmp.Or(shortestPath(all, true), shortestPath(all, false))
	}

	stillRouted := h.HealthPath == "" &&
		slices.ContainsFunc(all, func(b backend) bool { return b.requestPath() == before })
	switch {
	case before == "":
		return path, ""
	case !stillRouted:
		return path, path
	case len(before) <= len(path):
		return before, before
	}
	return path, before
}

func shortestPath(all []backend, working bool) (shortest string) {
	for _, b := range all {
		path := b.requestPath()
		if path != "" && b.works() == working && (shortest == "" || len(path) < len(shortest)) {
			shortest = path
		}
	}
	return shortest
}
