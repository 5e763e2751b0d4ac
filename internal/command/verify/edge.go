package verify

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strconv"
	"time"

	"golang.org/x/sync/errgroup"

	"bastide/internal/edge"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/poll"
)

const (
	forRequest     = 20 * time.Second
	requestsAtOnce = 8
	namesInPod     = 16 // their addresses fit into a termination message
)

// unreachedError is a failure on the way to the pod that relays, which says nothing about the edge.
type unreachedError struct{ error }

// edge asks each address of the edge for each host. It never connects to what DNS answers.
func (r *run) edge(ctx context.Context) []result {
	if len(r.addresses.Edge) == 0 {
		return one(fail(problem.VerifyEdge, "edge", "it has no address").withAdvice(advice.Sayf("run `%s`", advice.Up())))
	}
	roots := edge.Roots(r.Estate)
	var external []edge.Record
	if r.external.Estate != nil {
		external = r.external.Check(ctx)
	}
	r.awaitOrders(ctx, misdirected(external))
	report, err := r.checkHosts(ctx)
	if err != nil {
		return one(notRun("edge", err))
	}
	inZone := r.Estate.Edge.ZoneHosts()
	hosts := slices.Concat(inZone, r.Estate.Edge.ExternalHosts())
	out := make([]result, 3*len(hosts))
	for _, gap := range report.Gaps.Failures() {
		out = append(out, notRun("edge: "+gap.Name, gap.Err))
	}
	for i, record := range external {
		out[3*(len(inZone)+i)+2] = externalRecord(record)
	}
	var asking errgroup.Group
	asking.SetLimit(requestsAtOnce)
	for first := 0; first < len(inZone); first += namesInPod {
		asking.Go(func() error {
			for i, found := range r.checkRecords(ctx, first, inZone[first:min(first+namesInPod, len(inZone))]) {
				out[3*(first+i)+2] = found
			}
			return nil
		})
	}
	for i, h := range hosts {
		asking.Go(func() error {
			seen := report.Hosts[slices.IndexFunc(report.Hosts, func(s edge.Host) bool { return s.Name == h.Name })]
			seen.Name = h.PlainName()
			roots := roots
			if h.Issuer != "" { // its authority may be a company's own
				roots = nil
			}

			out[3*i] = r.checkHost(ctx, "edge: "+h.Name+" from here", seen, roots, r.requestHere)
			out[3*i+1] = r.checkHost(ctx, "edge: "+h.Name+" from a pod", seen, roots, r.requestInPod)
			return nil
		})
	}
	_ = asking.Wait() // the results have the errors

	for _, p := range report.Failed {
		if p.Cause == problem.PathOpen {
			out = append(out, fail(problem.VerifyEdge, "edge: "+p.Subject, "%s", p.Why).withAdvice(p.Advice))
		}
	}
	return out
}

// awaitOrders gives new certificates as much time as a pod has, because up waits for none. The requests decide the
// result.
func (r *run) awaitOrders(ctx context.Context, except []string) {
	ctx, end := context.WithTimeout(ctx, r.Wait)
	defer end()
	pause := func(d time.Duration) {
		_ = poll.Sleep(ctx, d)
	}
	ordering := func() bool {
		yes, _ := edge.Ordering(ctx, r.api, except) // without an answer, there is nothing to wait for
		return yes
	}
	if !ordering() {
		return
	}
	r.notice("waiting for the edge's certificates")
	for ordering() {
		pause(r.pace.poll)
	}
	pause(5 * r.pace.poll) // Traefik loads changes every 2 s
}

// exchange sends a request on a connection.
type exchange func(net.Conn) error

// route opens a connection to the edge, from here or from a pod.
type route func(context.Context, netip.AddrPort, exchange) error

// checkHost requests a host from each address of the edge. Without roots, it accepts any authority.
func (r *run) checkHost(ctx context.Context, name string, host edge.Host, roots *x509.CertPool, through route) result {
	unserved := fail(problem.VerifyEdge, name, "%s", host.Why).
		withAdvice(advice.Run(advice.Bastide("status", advice.Env), "says more"))
	if host.State == edge.Down {
		return unserved
	}

	var got edge.Answer
	for _, address := range r.addresses.Edge {
		err := through(ctx, netip.AddrPortFrom(address, r.ports.https), func(conn net.Conn) error {
			got = request(ctx, conn, host)
			return got.Err
		})
		switch {
		case errors.As(err, new(unreachedError)):
			return notRun(name, err)
		case err != nil:
			return fail(problem.VerifyEdge, name, "%s does not answer: %s", address, err)
		case got.Mark == estate.EdgeStandIn:
			return notRun(name, errors.New("simulated nodes run no proxy"))
		}

		if invalid := got.VerifyCertificate(host.Name, roots); invalid != nil {
			describe := advice.Kubectl("--namespace", estate.EdgeNamespace, "describe", "certificate", host.Name)
			return fail(problem.VerifyEdge, name, "%s has no valid certificate: %s", address, invalid).
				withAdvice(advice.Sayf("see `%s`", describe))
		}
		if got.Failure() != "" && (host.State == edge.Served || host.State == edge.NotChecked) {
			return fail(problem.VerifyEdge, name, "at %s, a request for %s %s", address, host.Path, got.Failure())
		}
	}

	found := fmt.Sprint("status ", got.Status)
	works := got.Failure() == "" && got.Status > 0 && got.Status < http.StatusBadRequest
	switch {
	case host.State == edge.Waiting && works: // its rollout has ended meanwhile
	case host.State == edge.Waiting && host.Deployed:
		return unserved
	case host.State == edge.Waiting:
		found = "no application yet (" + host.Why + ")"
	case got.Status == 0:
		found = "no page requested"
	}
	return pass(name, "%s: %s, certificate valid until %s", listed(texts(r.addresses.Edge)), found,
		got.Chain[0].NotAfter.UTC().Format(time.DateOnly))
}

// request asks for the path that the check of the hosts has chosen.
func request(ctx context.Context, conn net.Conn, host edge.Host) edge.Answer {
	ctx, cancel := context.WithTimeout(ctx, forRequest)
	defer cancel()

	secure, err := edge.Handshake(ctx, conn, host.Name)
	if err != nil {
		return edge.Answer{Err: err}
	}
	return edge.Request(ctx, secure, host.Name, host.Path)
}

func (r *run) requestHere(ctx context.Context, at netip.AddrPort, send exchange) error {
	conn, err := (&net.Dialer{Timeout: forRequest}).DialContext(ctx, "tcp", at.String())
	if err != nil {
		return err
	}
	return send(conn)
}

// relayScript first prints one byte, so that a broken exec does not look like an edge that does not answer.
const relayScript = `printf + && exec timeout 30 nc -w 10 "$1" "$2"`

// requestInPod lets a pod carry the connection, because BusyBox checks no certificates.
func (r *run) requestInPod(ctx context.Context, at netip.AddrPort, send exchange) error {
	s, err := r.server()
	if err != nil {
		return unreachedError{err}
	}
	conn, wait, err := r.api.Pipe(ctx, kube.Container{Namespace: s.Namespace, Pod: s.Name, Name: container},
		"sh", "-c", relayScript, "relay", at.Addr().String(), strconv.Itoa(int(at.Port())))
	if err != nil {
		return unreachedError{err}
	}
	_ = conn.SetDeadline(time.Now().Add(forRequest)) // it fails only if the pipe is closed, and so does Read
	if _, err := conn.Read(make([]byte, 1)); err != nil {
		_ = conn.Close()
		return unreachedError{fmt.Errorf("the pod on %s ran no program: %w", s.Spec.NodeName, wait())}
	}
	if err = send(conn); err != nil {
		return fmt.Errorf("the pod on %s got no answer (%w)", s.Spec.NodeName, err)
	}
	return err
}

// checkRecords compares what DNS tells a pod with the addresses of the edge. A node that does not serve is rightly left
// out.
func (r *run) checkRecords(ctx context.Context, first int, hosts []estate.EdgeHost) (out []result) {
	var names []string
	for _, h := range hosts {
		names = append(names, h.PlainName()+".")
	}
	var got report
	err := r.noPods
	if err == nil {
		got, err = r.runPod(ctx, r.pod(fmt.Sprint("records-", first), lookupScript, names...))
	}
	own := texts(r.addresses.Edge)
	for i, h := range hosts {
		name := "edge: " + h.Name + " in DNS"
		answer := got.addresses(i)
		switch {
		case err != nil:
			out = append(out, notRun(name, err))
		case len(answer) == 0 || slices.ContainsFunc(answer, func(a string) bool { return !slices.Contains(own, a) }):
			failure := fail(problem.VerifyEdge, name, "a pod got %s, and the edge has %s", listed(answer), listed(own))
			delegate := advice.Sayf("the registrar has to name Scaleway's name servers for %s", r.Estate.DNS.Zone)
			out = append(out, failure.withAdvice(delegate))
		default:
			out = append(out, pass(name, "%s", listed(answer)))
		}
	}
	return out
}

func texts(addresses []netip.Addr) (out []string) {
	for _, a := range addresses {
		out = append(out, a.String())
	}
	return out
}
