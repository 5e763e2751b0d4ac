package edge

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"sync"
	"time"

	"bastide/internal/estate"
	"bastide/internal/poll"
)

const (
	// nextAddressAfter is how long one address of the edge gets before the next one is tried too.
	nextAddressAfter = 250 * time.Millisecond
	largestHeader    = 1 << 20
)

// Answer is what the edge has said to a request.
type Answer struct {
	Status int    // zero without an answer, or without a request
	Mark   string // the value of estate.EdgeHeader
	Chain  []*x509.Certificate
	Err    error // why there is no status; with a Chain, the proxy was reached
}

// Handshake begins TLS on a connection to the edge. It accepts any certificate, so that the answer can tell a proxy
// from its stand-in. The request contains no secret, and Answer.VerifyCertificate judges the certificate.
func Handshake(ctx context.Context, conn net.Conn, host string) (*tls.Conn, error) {
	secure := tls.Client(conn, &tls.Config{ServerName: host, MinVersion: tls.VersionTLS12, InsecureSkipVerify: true})
	if err := secure.HandshakeContext(ctx); err != nil {
		_ = conn.Close()
		return nil, err
	}
	return secure, nil
}

// Request gets the status of a path, and closes the connection. For an empty path it sends nothing. It uses GET,
// because some applications answer HEAD with an error.
func Request(ctx context.Context, conn *tls.Conn, host, path string) Answer {
	hangUp := func() { _ = conn.NetConn().Close() }
	defer hangUp()
	defer context.AfterFunc(ctx, hangUp)()

	a := Answer{Chain: conn.ConnectionState().PeerCertificates}
	if path == "" {
		return a
	}

	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://"+host+path, nil)
	if err == nil {
		request.Close = true
		request.Header.Set("User-Agent", estate.EdgeUserAgent)
		request.Header.Set("Accept", "*/*")
		err = request.Write(conn)
	}

	for reader := bufio.NewReader(io.LimitReader(conn, largestHeader)); err == nil; {
		var response *http.Response
		response, err = http.ReadResponse(reader, request) //nolint:bodyclose // that would read a body of any length
		if err == nil && response.StatusCode >= http.StatusOK {
			a.Status = response.StatusCode
			a.Mark = response.Header.Get(estate.EdgeHeader)
			return a
		}
	}

	a.Err = err
	if ctx.Err() != nil {
		a.Err = context.Cause(ctx)
	}
	return a
}

// Roots returns the authorities of this machine, and those of a private ACME server.
func Roots(e *estate.Estate) *x509.CertPool {
	roots, err := x509.SystemCertPool()
	if err != nil {
		roots = x509.NewCertPool()
	}
	roots.AppendCertsFromPEM([]byte(e.Edge.ACME.Authorities))
	return roots
}

// VerifyCertificate checks the certificate as a visitor's browser does. Without roots, it checks only the name and the
// dates.
func (a Answer) VerifyCertificate(host string, roots *x509.CertPool) error {
	if roots == nil {
		roots = x509.NewCertPool()
		roots.AddCert(a.Chain[0])
	}

	options := x509.VerifyOptions{DNSName: host, Roots: roots, Intermediates: x509.NewCertPool()}
	for _, c := range a.Chain[1:] {
		options.Intermediates.AddCert(c)
	}
	_, err := a.Chain[0].Verify(options)
	return err
}

// Failure says why the answer is not that of a working application. It is empty for any status below 500 that the
// application has chosen itself.
func (a Answer) Failure() string {
	switch {
	case a.Err != nil:
		return "gets no answer: " + a.Err.Error()
	case a.Mark == estate.EdgeNoRoute:
		return "finds no route"
	case a.Mark == estate.EdgeClosed:
		return "is refused, because the path is closed"
	case a.Status >= http.StatusInternalServerError:
		return fmt.Sprintf("gets the status %d", a.Status)
	}
	return ""
}

// connect returns a connection to the first address of the edge that completes a handshake. So a dead node of a public
// edge, which DNS leaves out, takes no host down.
func connect(ctx context.Context, addresses []netip.AddrPort, host string) (first *tls.Conn, failure error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	var attempts sync.WaitGroup
	var mu sync.Mutex
	for i, address := range addresses {
		attempts.Go(func() {
			_ = poll.Sleep(ctx, time.Duration(min(i, 2))*nextAddressAfter)
			conn, err := connectTo(ctx, address, host)

			mu.Lock()
			defer mu.Unlock()
			switch {
			case first == nil && err != nil:
				failure = err
			case first == nil:
				first, failure = conn, nil
				cancel()
			case err == nil:
				_ = conn.NetConn().Close()
			}
		})
	}
	attempts.Wait()
	return first, failure
}

func connectTo(ctx context.Context, address netip.AddrPort, host string) (secure *tls.Conn, err error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", address.String())
	if err == nil {
		secure, err = Handshake(ctx, conn, host)
	}
	if err != nil {
		return nil, fmt.Errorf("no connection to %s", address)
	}
	return secure, nil
}
