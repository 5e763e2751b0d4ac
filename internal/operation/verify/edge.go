package verify

import (
	"bufio"
	"context"
	"crypto/tls"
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
		return one(fail(problem.VerifyEdge, "edge", "it has no address").withAdvice(advice.Sayf("run %s", advice.Up())))
	}
	roots, err := x509.SystemCertPool()
	if err != nil {
		return one(notRun("edge", err))
	}
	roots.AppendCertsFromPEM([]byte(r.Estate.Edge.ACME.Authorities))
	var external []edge.Record
	if r.external.Estate != nil {
		external = r.external.Check(ctx)
	}
	r.awaitOrders(ctx, misdirected(external))
	inZone := r.Estate.Edge.ZoneHosts()
	hosts := slices.Concat(inZone, r.Estate.Edge.ExternalHosts())
	out := make([]result, 3*len(hosts))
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
			out[3*i] = r.checkHost(ctx, "edge: "+h.Name+" from here", h.Name, roots, r.requestHere)
			out[3*i+1] = r.checkHost(ctx, "edge: "+h.Name+" from a pod", h.Name, roots, r.requestInPod)
			return nil
		})
	}
	_ = asking.Wait() // the results have the errors
	return out
}

// awaitOrders gives new certificates as much time as a pod has, because up waits for none. The requests decide the
// result.
func (r *run) awaitOrders(ctx context.Context, except []string) {
	ctx, end := context.WithTimeout(ctx, r.Wait)
	defer end()
	pause := func(d time.Duration) {
		select {
		case <-ctx.Done():
		case <-time.After(d):
		}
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

// page is what the edge has answered.
type page struct {
	status  int
	expires time.Time
}

// exchange sends a request on a connection.
type exchange func(net.Conn) error

// checkHost requests a host from each address of the edge. through opens the connection, from here or from a pod.
func (r *run) checkHost(
	ctx context.Context, name, host string, roots *x509.CertPool, through func(context.Context, netip.AddrPort,
		exchange) error,
) result {
	var got page
	for _, address := range r.addresses.Edge {
		err := through(ctx, netip.AddrPortFrom(address, r.ports.https), func(conn net.Conn) (err error) {
			got, err = request(ctx, conn, host, roots)
			return err
		})
		var unreached unreachedError
		var invalid *tls.CertificateVerificationError
		switch {
		case errors.As(err, &unreached):
			return notRun(name, err)
		case errors.As(err, &invalid):
			describe := advice.Kubectl("--namespace", estate.EdgeNamespace, "describe", "certificate", host)
			return fail(problem.VerifyEdge, name, "%s has no valid certificate: %s", address, invalid.Err).
				withAdvice(advice.Sayf("see %s", describe))
		case err != nil:
			return fail(problem.VerifyEdge, name, "%s does not answer: %s", address, err)
		}
	}
	return pass(name, "%s: status %d, certificate valid until %s", listed(texts(r.addresses.Edge)), got.status,
		got.expires.UTC().Format(time.DateOnly))
}

// request gets the first page of a host. Any status counts, because the application decides it.
func request(ctx context.Context, conn net.Conn, host string, roots *x509.CertPool) (page, error) {
	defer func() { _ = conn.Close() }()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	if err := conn.SetDeadline(time.Now().Add(forRequest)); err != nil {
		return page{}, err
	}
	secure := tls.Client(conn, &tls.Config{ServerName: host, RootCAs: roots, MinVersion: tls.VersionTLS12})
	asked, err := http.NewRequestWithContext(ctx, http.MethodHead, "https://"+host+"/", nil)
	if err != nil {
		return page{}, err
	}
	asked.Close = true
	asked.Header.Set("User-Agent", "bastide-verify")
	if err := secure.HandshakeContext(ctx); err != nil {
		return page{}, err
	}
	if err := asked.Write(secure); err != nil {
		return page{}, err
	}
	answer, err := http.ReadResponse(bufio.NewReader(secure), asked)
	if err != nil {
		return page{}, err
	}
	return page{answer.StatusCode, secure.ConnectionState().PeerCertificates[0].NotAfter}, answer.Body.Close()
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
	var invalid *tls.CertificateVerificationError
	if err = send(conn); err != nil && !errors.As(err, &invalid) {
		return fmt.Errorf("the pod on %s got no answer (%w)", s.Spec.NodeName, err)
	}
	return err
}

// checkRecords compares what DNS tells a pod with the addresses of the edge. A node that does not serve is rightly left
// out.
func (r *run) checkRecords(ctx context.Context, first int, hosts []estate.EdgeHost) (out []result) {
	var names []string
	for _, h := range hosts {
		names = append(names, h.Name+".")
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
