package talos

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
	"net/netip"
	"strings"
	"syscall"
	"time"

	"bastide/internal/outcome"
	"bastide/internal/vault"
)

// Dialer opens a connection to an address in the private network.
type Dialer func(ctx context.Context, network, address string) (net.Conn, error)

// APIPort is the port of every node's Talos API, in maintenance and after.
const APIPort = 50000

// State is how a node answers. The TLS handshake alone tells it.
type State string

const (
	// Unreachable: no answer. The node may be missing, booting or cut off.
	Unreachable State = "unreachable"
	// Refusing: the machine runs and nothing listens, as while it boots or applies its
	// configuration. A worker refuses until its kubelet has joined the cluster.
	Refusing State = "refusing"
	// Maintenance: it has no configuration; anyone may send one.
	Maintenance State = "maintenance"
	// Ours: configured, with a certificate from this bundle's authority.
	Ours State = "configured"
	// Foreign: configured, with a certificate from another authority.
	Foreign State = "foreign"
	// Unasked: the user cannot ask Talos's API.
	Unasked State = "not asked"
)

// contact is the result of a handshake with a node's API.
type contact struct {
	state       State
	why         string // for Unreachable and Refusing
	hopeless    error  // for Unreachable: the way in itself is shut, so another look does not help soon
	fingerprint string // of the cluster that the certificate is of
	leaf        *x509.Certificate
}

// maintenanceName is in the throwaway certificate of a node in maintenance.
const maintenanceName = "maintenance-service.talos.dev"

// drop closes a connection without TLS's goodbye, which waits up to five seconds for a node that
// does not read. Nothing was sent that it could cut off.
func drop(conn *tls.Conn) {
	if conn != nil {
		_ = conn.NetConn().Close()
	}
}

// shake finds out what a node is. The connection stays open if the node is in maintenance, or
// ours with a valid certificate; otherwise it is nil. A node of another cluster ends the run, so
// one handshake is not enough to believe that: it takes three, over a while.
func (c *Cluster) shake(ctx context.Context, address netip.Addr) (contact, *tls.Conn) {
	if c.withoutTalos() {
		return contact{state: Unasked, why: errWithoutTalos.Error()}, nil
	}
	if !address.IsValid() {
		return contact{state: Unreachable, why: "it has no address"}, nil
	}
	begun := time.Now()
	for looks := 1; ; looks++ {
		seen, conn := c.handshake(ctx, address)
		if seen.state != Foreign || looks >= 3 && time.Since(begun) >= c.limits.Foreign {
			return seen, conn
		}
		select {
		case <-time.After(min(c.limits.Foreign, c.limits.MaxPoll)):
		case <-ctx.Done():
			return contact{state: Unreachable, why: "it showed a certificate of " + seen.fingerprint + ", and there was no time to look again"}, nil
		}
	}
}

// shakeAny also tries the public address of a node that has one in a private estate. Before its first
// configuration, the node has no other. Later, its firewall lets nobody in there.
func (c *Cluster) shakeAny(ctx context.Context, private, public netip.Addr) (contact, *tls.Conn) {
	if !public.IsValid() {
		return c.shake(ctx, private)
	}
	type answer struct {
		contact
		conn *tls.Conn
	}
	answers := make(chan answer, 2)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for _, address := range []netip.Addr{private, public} {
		go func() {
			seen, conn := c.shake(ctx, address)
			answers <- answer{seen, conn}
		}()
	}
	first := <-answers
	if first.state != Unreachable && first.state != Refusing {
		go func() { drop((<-answers).conn) }()
		return first.contact, first.conn
	}
	if second := <-answers; second.state != Unreachable || first.state == Unreachable && first.hopeless == nil {
		return second.contact, second.conn
	}
	return first.contact, nil
}

// handshake makes one TLS handshake. A node in maintenance shows a throwaway certificate and asks
// for none. A configured one shows its cluster's and asks for the admin's, which proves nothing
// to another cluster.
func (c *Cluster) handshake(ctx context.Context, address netip.Addr) (contact, *tls.Conn) {
	ctx, cancel := context.WithTimeout(ctx, c.limits.Contact)
	defer cancel()
	raw, err := c.dial(ctx, "tcp", netip.AddrPortFrom(address, APIPort).String())
	if err != nil {
		return c.missed(ctx, err), nil
	}
	asked := false
	conn := tls.Client(raw, &tls.Config{
		InsecureSkipVerify: true, // judged below, by hand
		NextProtos:         []string{"h2"},
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			asked = true
			cert, _, err := c.credentials()
			return &cert, err
		},
	})
	if err := conn.HandshakeContext(ctx); err != nil {
		_ = raw.Close()
		return c.missed(ctx, err), nil
	}
	seen := c.judge(conn.ConnectionState().PeerCertificates[0], asked)
	if seen.state == Maintenance || seen.state == Ours && c.vouched(conn.ConnectionState(), address) {
		return seen, conn
	}
	_ = raw.Close()
	return seen, nil
}

// judge recognises a node by its certificate, and by whether it asked for one.
func (c *Cluster) judge(leaf *x509.Certificate, asked bool) contact {
	switch {
	case !asked && leaf.Subject.CommonName == maintenanceName:
		return contact{state: Maintenance, leaf: leaf}
	case !asked && c.signed(leaf):
		// Talos changes its certificate first. It asks for certificates only after its API has
		// restarted.
		return contact{state: Refusing, why: "it is applying its configuration", leaf: leaf}
	case !asked:
		return contact{state: Foreign, fingerprint: "a service that is not Talos", leaf: leaf}
	case c.signed(leaf):
		return contact{state: Ours, fingerprint: c.user().Fingerprint(), leaf: leaf}
	}
	return contact{state: Foreign, fingerprint: vault.FingerprintOfKey(leaf.AuthorityKeyId), leaf: leaf}
}

// vouched checks a server's certificate as TLS itself does.
func (c *Cluster) vouched(s tls.ConnectionState, address netip.Addr) bool {
	_, pool, err := c.credentials()
	if err != nil {
		return false
	}
	between := x509.NewCertPool()
	for _, cert := range s.PeerCertificates[1:] {
		between.AddCert(cert)
	}
	_, err = s.PeerCertificates[0].Verify(x509.VerifyOptions{Roots: pool, Intermediates: between, DNSName: address.String()})
	return err == nil
}

// signed says whether an authority of this bundle signed the certificate. An expired one is still
// ours.
func (c *Cluster) signed(leaf *x509.Certificate) bool { return c.user().Signed(leaf) }

// missed adds the usual reason for silence if firewalls are between.
func (c *Cluster) missed(ctx context.Context, err error) contact {
	seen := missed(ctx, err)
	if seen.state == Unreachable && seen.hopeless == nil && c.estate.Public() {
		seen.why += "; if this stays, check that admin.cidrs has your public address"
	}
	return seen
}

// missed tells a machine that refuses from one that does not answer. A tunnel reports a refusal
// as text only.
func missed(ctx context.Context, err error) contact {
	var told *outcome.Error
	if errors.As(err, &told) {
		return contact{state: Unreachable, why: err.Error(), hopeless: err}
	}
	var timed interface{ Timeout() bool }
	text := err.Error()
	refused := errors.Is(err, syscall.ECONNREFUSED) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, net.ErrClosed) ||
		strings.Contains(strings.ToLower(text), "refused") || strings.HasSuffix(text, "EOF")
	switch {
	case refused:
		return contact{state: Refusing, why: "connection refused"}
	case ctx.Err() != nil || errors.As(err, &timed) && timed.Timeout():
		return contact{state: Unreachable, why: "no answer in time"}
	}
	return contact{state: Unreachable, why: text}
}

// credentials are the admin's, signed once a run.
func (c *Cluster) credentials() (tls.Certificate, *x509.CertPool, error) {
	if c.withoutTalos() {
		return tls.Certificate{}, nil, errWithoutTalos
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.pool == nil {
		cert, pool, err := c.user().TalosClient(time.Now(), sessionLifetime)
		if err != nil {
			return tls.Certificate{}, nil, err
		}
		c.admin, c.pool = cert, pool
	}
	return c.admin, c.pool, nil
}

// sessionLifetime is how long the admin's certificate of a run is valid: longer than any run.
const sessionLifetime = 24 * time.Hour
