package reach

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

// MachineOff is the reason why a node that is off was not asked.
const MachineOff = "its machine is off"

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

// Contact is the result of a handshake with a node's API.
type Contact struct {
	State       State             // how the node answered
	Why         string            // for Unreachable and Refusing
	Hopeless    error             // for Unreachable: the way in itself is shut, so another look does not help soon
	Fingerprint string            // of the cluster that the certificate is of
	Leaf        *x509.Certificate // the certificate that it showed, if any
}

// Describe says in a clause how the node's Talos API has answered.
func (c Contact) Describe() string {
	state := string(c.State)
	switch c.State {
	case Refusing:
		state = "not listening"
	case Maintenance:
		state = "in maintenance mode"
	case Foreign:
		state = "that of another cluster"
	default:
	}

	if c.Why != "" {
		state += " (" + c.Why + ")"
	}
	return "its Talos API is " + state
}

// MaintenanceName is in the throwaway certificate of a node in maintenance.
const MaintenanceName = "maintenance-service.talos.dev"

// Drop closes a connection without TLS's goodbye, which waits up to five seconds for a node that
// does not read. Nothing was sent that it could cut off.
func Drop(conn *tls.Conn) {
	if conn != nil {
		_ = conn.NetConn().Close()
	}
}

// Shake finds out what a node is. The connection stays open if the node is in maintenance, or
// ours with a valid certificate; otherwise it is nil. A node of another cluster ends the run, so
// one handshake is not enough to believe that: it takes three, over a while.
func (c *Client) Shake(ctx context.Context, address netip.Addr) (Contact, *tls.Conn) {
	if c.WithoutTalos() {
		return Contact{State: Unasked, Why: errWithoutTalos.Error()}, nil
	}
	if !address.IsValid() {
		return Contact{State: Unreachable, Why: "it has no address"}, nil
	}
	begun := time.Now()
	for looks := 1; ; looks++ {
		seen, conn := c.handshake(ctx, address)
		if seen.State != Foreign || looks >= 3 && time.Since(begun) >= c.Limits.Foreign {
			return seen, conn
		}
		select {
		case <-time.After(min(c.Limits.Foreign, c.Limits.MaxPoll)):
		case <-ctx.Done():
			return Contact{State: Unreachable,
				Why: "it showed a certificate of " + seen.Fingerprint + ", and there was no time to look again"}, nil
		}
	}
}

// shakeAny also tries the public address of a node that has one in a private estate. Before its first
// configuration, the node has no other. Later, its firewall lets nobody in there.
func (c *Client) shakeAny(ctx context.Context, private, public netip.Addr) (Contact, *tls.Conn) {
	if !public.IsValid() {
		return c.Shake(ctx, private)
	}
	type answer struct {
		Contact
		conn *tls.Conn
	}
	answers := make(chan answer, 2)
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	for _, address := range []netip.Addr{private, public} {
		go func() {
			seen, conn := c.Shake(ctx, address)
			answers <- answer{seen, conn}
		}()
	}
	first := <-answers
	if first.State != Unreachable && first.State != Refusing {
		go func() { Drop((<-answers).conn) }()
		return first.Contact, first.conn
	}
	if second := <-answers; second.State != Unreachable || first.State == Unreachable && first.Hopeless == nil {
		return second.Contact, second.conn
	}
	return first.Contact, nil
}

// handshake makes one TLS handshake. A node in maintenance shows a throwaway certificate and asks
// for none. A configured one shows its cluster's and asks for the admin's, which proves nothing
// to another cluster.
func (c *Client) handshake(ctx context.Context, address netip.Addr) (Contact, *tls.Conn) {
	ctx, cancel := context.WithTimeout(ctx, c.Limits.Contact)
	defer cancel()
	raw, err := c.Dial(ctx, "tcp", netip.AddrPortFrom(address, APIPort).String())
	if err != nil {
		return c.missed(ctx, err), nil
	}
	asked := false
	conn := tls.Client(raw, &tls.Config{
		InsecureSkipVerify: true, // judged below, by hand
		NextProtos:         []string{"h2"},
		CurvePreferences:   keyExchanges(),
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
	leaf := conn.ConnectionState().PeerCertificates[0]
	valid := asked && c.vouched(leaf, address)
	seen := c.judge(leaf, asked, valid)
	if seen.State == Maintenance || valid {
		return seen, conn
	}
	_ = raw.Close()
	return seen, nil
}

// judge recognises a node by its certificate, and by whether it asked for one. The signature of a valid certificate has
// already been checked.
func (c *Client) judge(leaf *x509.Certificate, asked, valid bool) Contact {
	switch {
	case !asked && leaf.Subject.CommonName == MaintenanceName:
		return Contact{State: Maintenance, Leaf: leaf}
	case !asked && c.signed(leaf):
		// Talos changes its certificate first. It asks for certificates only after its API has
		// restarted.
		return Contact{State: Refusing, Why: "it is applying its configuration", Leaf: leaf}
	case !asked:
		return Contact{State: Foreign, Fingerprint: "a service that is not Talos", Leaf: leaf}
	case valid || c.signed(leaf):
		return Contact{State: Ours, Fingerprint: c.User().Fingerprint(), Leaf: leaf}
	}
	return Contact{State: Foreign, Fingerprint: vault.FingerprintOfKey(leaf.AuthorityKeyId), Leaf: leaf}
}

// vouched checks a server's certificate as TLS itself does, but it accepts no intermediate authority.
func (c *Client) vouched(leaf *x509.Certificate, address netip.Addr) bool {
	_, pool, err := c.credentials()
	if err != nil {
		return false
	}
	_, err = leaf.Verify(x509.VerifyOptions{Roots: pool, DNSName: address.String()})
	return err == nil
}

// signed says whether an authority of this bundle signed the certificate. An expired one is still
// ours.
func (c *Client) signed(leaf *x509.Certificate) bool { return c.User().Signed(leaf) }

// missed adds the usual reason for silence if firewalls are between.
func (c *Client) missed(ctx context.Context, err error) Contact {
	seen := missed(ctx, err)
	if seen.State == Unreachable && seen.Hopeless == nil && c.Estate.Public() {
		hint := "check that admin.cidrs has your public address"
		if c.Estate.Admin.AdmitCaller {
			hint = "your network may use another address than the admitted one; give that with --caller-address"
		}
		seen.Why += "; if this stays, " + hint
	}
	return seen
}

// missed tells a machine that refuses from one that does not answer. A tunnel reports a refusal
// as text only, or by closing the connection, which can happen before the first write.
func missed(ctx context.Context, err error) Contact {
	var told *outcome.Error
	if errors.As(err, &told) {
		return Contact{State: Unreachable, Why: err.Error(), Hopeless: err}
	}
	var timed interface{ Timeout() bool }
	text := err.Error()
	refused := errors.Is(err, syscall.ECONNREFUSED) || errors.Is(err, syscall.ECONNRESET) ||
		errors.Is(err, net.ErrClosed) || errors.Is(err, syscall.EPIPE) ||
		strings.Contains(strings.ToLower(text), "refused") || strings.HasSuffix(text, "EOF")
	switch {
	case refused:
		return Contact{State: Refusing, Why: "connection refused"}
	case ctx.Err() != nil || errors.As(err, &timed) && timed.Timeout():
		return Contact{State: Unreachable, Why: "no answer in time"}
	}
	return Contact{State: Unreachable, Why: text}
}

// credentials are the admin's, signed once a run.
func (c *Client) credentials() (tls.Certificate, *x509.CertPool, error) {
	if c.WithoutTalos() {
		return tls.Certificate{}, nil, errWithoutTalos
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.pool == nil {
		cert, pool, err := c.User().TalosClient(time.Now(), sessionLifetime)
		if err != nil {
			return tls.Certificate{}, nil, err
		}
		c.admin, c.pool = cert, pool
	}
	return c.admin, c.pool, nil
}

// sessionLifetime is how long the admin's certificate of a run is valid: longer than any run.
const sessionLifetime = 24 * time.Hour
