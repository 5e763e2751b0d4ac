package relay

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
)

const (
	connectTimeout = 25 * time.Second // for all servers together; it includes a new connection to the bastion
	checkTimeout   = 5 * time.Second
	idleTimeout    = 30 * time.Second
)

// API is an API of the cluster to which a relay passes requests.
type API struct {
	Name    string           // such as Kubernetes
	GRPC    bool             // it needs HTTP/2. Otherwise it gets HTTP/1.1, whose upgrades exec and port-forward need.
	Servers []netip.AddrPort // any of them will do
	Dial    func(ctx context.Context, network, address string) (net.Conn, error)
	// Login is called for each connection. It gives the user's certificate and the authorities of the servers.
	Login  func(context.Context) (tls.Certificate, *x509.CertPool, error)
	Env    string        // the environment, quoted for a shell; answers to the client do not pass the printer
	Renew  advice.Advice // what to do about credentials that do not fit the cluster
	Failed func(string)  // gets a failure once, until another one comes or a request succeeds; may be nil

	lastGood   atomic.Int64 // index of the server that answered last
	mu         sync.Mutex
	lastReport string
}

// errStale marks credentials that do not fit the cluster.
var errStale = errors.New("the cluster's authorities may have been replaced")

func (a *API) stale(why string) error {
	return outcome.Refuse("your credentials do not fit the cluster", why, a.Renew).Because(errStale)
}

func (a *API) unauthorized() error { return a.stale(a.Name + " refuses your certificate") }

func (a *API) transport() *http.Transport {
	var only http.Protocols
	only.SetHTTP2(a.GRPC)
	only.SetHTTP1(!a.GRPC)
	return &http.Transport{Protocols: &only, DisableCompression: true, MaxIdleConnsPerHost: 8,
		IdleConnTimeout: idleTimeout,
		DialTLSContext:  func(ctx context.Context, _, _ string) (net.Conn, error) { return a.connect(ctx) }}
}

// connect returns a connection to the first server that proves to be of the cluster.
func (a *API) connect(ctx context.Context) (net.Conn, error) {
	certificate, authorities, err := a.Login(ctx)
	if err != nil {
		return nil, err
	}
	first := int(a.lastGood.Load())
	last := errors.New("no control plane node has an address")
	foreign := false
	for i := range a.Servers {
		at := (first + i) % len(a.Servers)
		config := &tls.Config{Certificates: []tls.Certificate{certificate}, RootCAs: authorities,
			ServerName: a.Servers[at].Addr().String()}
		if a.GRPC {
			config.NextProtos = []string{"h2"}
		}
		var conn net.Conn
		if conn, last = a.handshake(ctx, a.Servers[at], config); last == nil {
			a.lastGood.Store(int64(at))
			return conn, nil
		}
		foreign = foreign || errors.As(last, new(x509.UnknownAuthorityError))
	}
	if foreign {
		return nil, a.stale("they do not know the authority of " + a.Name + "'s certificate")
	}
	return nil, last
}

func (a *API) handshake(ctx context.Context, server netip.AddrPort, config *tls.Config) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, connectTimeout/time.Duration(len(a.Servers)))
	defer cancel()
	raw, err := a.Dial(ctx, "tcp", server.String())
	if err != nil {
		return nil, err
	}
	conn := tls.Client(raw, config)
	if err := conn.HandshakeContext(ctx); err != nil {
		_ = raw.Close()
		return nil, err
	}
	return conn, nil
}

// Check fails if the credentials do not fit the API. An API that does not answer is no failure, because the user may
// want to find out why. Only Failed hears of that.
func (a *API) Check(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	err := a.probe(ctx)
	if errors.Is(err, errStale) {
		return err
	}
	a.report(err)
	return nil
}

func (a *API) probe(ctx context.Context) error {
	if a.GRPC {
		conn, err := a.connect(ctx)
		if err != nil {
			return err
		}
		return conn.Close()
	}
	// connect chooses the server
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "https://127.0.0.1/version", nil)
	if err != nil {
		return err
	}
	req.Close = true
	answer, err := a.transport().RoundTrip(req)
	if err != nil {
		return err
	}
	_ = answer.Body.Close()
	if answer.StatusCode == http.StatusUnauthorized {
		return a.unauthorized()
	}
	return nil
}

// report returns the text of a failed request for the client. It calls Failed only if the text is new, because clients
// repeat the requests that fail.
func (a *API) report(err error) string {
	text := ""
	var told *outcome.Error
	if errors.As(err, &told) {
		text = fmt.Sprintf("bastide door: %s: %s; %s; then open the door again", told.What, told.Why, told.Do)
	} else if err != nil {
		text = "bastide door: " + a.Name + " does not answer: " + err.Error()
	}
	text = advice.Fill(text, a.Env)
	a.mu.Lock()
	changed := a.lastReport != text
	a.lastReport = text
	a.mu.Unlock()
	if changed && err != nil && a.Failed != nil {
		a.Failed(text)
	}
	return text
}
