package node

import (
	"context"
	"crypto/tls"
	stdx509 "crypto/x509"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"time"

	"bastide/internal/sim/clock"
)

// run is one start of a static pod's program.
type run struct {
	name, version string
	restarts      int
}

// tend reports how a static pod is, until its program ends or its definition changes.
// Without a kubelet it keeps running unchanged.
func (n *node) tend(ctx context.Context, c *child, is run, port int, health string) error {
	launched := time.Now()
	probe, err := n.prober(port, health)
	if err != nil {
		c.stop(false)
		return err
	}

	// While the probe passes, the load balancers' checks need no connection.
	network := n.farm.opt.Fabric
	target := netip.AddrPortFrom(n.loopback, uint16(port)).String()
	defer network.SetListening(target, false)

	for failures := 0; ; {
		wait := 10 * time.Second
		err := probe(ctx)
		network.SetListening(target, err == nil)
		if err == nil {
			failures = 0
			if !launched.IsZero() {
				n.farm.opt.Clock.Held(is.name+" starts", launched)
				launched = time.Time{}
			}
			n.setPod(is.name, podState{ready: true, restarts: is.restarts})
		} else if failures++; failures >= 3 || !n.pod(is.name).ready {
			n.setPod(is.name, podState{restarts: is.restarts})
			wait = 2 * time.Second
		}
		n.mu.Lock()
		changed := n.changed
		n.mu.Unlock()
		if n.kubelet.runs() && n.podVersion(is.name) != is.version {
			n.setPod(is.name, podState{})
			network.SetListening(target, false)
			c.stop(true)
			return errStale
		}
		// Each question costs processor time, so a ready program gets few.
		wait = max(n.farm.opt.Clock.Scale(wait), 2*shortestPoll)
		if n.pod(is.name).ready {
			wait = max(wait, time.Second)
			if failures == 0 {
				wait = clock.UntilBeat(max(wait, shortestBeat))
			}
		}
		t := time.NewTimer(wait)
		select {
		case <-c.done:
			t.Stop()
			n.setPod(is.name, podState{restarts: is.restarts})
			return fmt.Errorf("%w: %s", cmpErr(c.err), n.logOf(is.name).last(1))
		case <-ctx.Done():
			t.Stop()
			return ctx.Err()
		case <-changed:
			t.Stop()
		case <-t.C:
		}
	}
}

// prober returns a health check of one of the node's programs.
func (n *node) prober(port int, path string) (func(context.Context) error, error) {
	conf, err := n.adminConfig(nil)
	if err != nil {
		return nil, err
	}
	cert, err := tls.X509KeyPair(conf.CertData, conf.KeyData)
	if err != nil {
		return nil, err
	}
	pool := stdx509.NewCertPool()
	pool.AppendCertsFromPEM(conf.CAData)
	client := &http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{
		TLSClientConfig: &tls.Config{Certificates: []tls.Certificate{cert}, RootCAs: pool, ServerName: "localhost", MinVersion: tls.VersionTLS12},
	}}
	url := "https://" + netip.AddrPortFrom(n.loopback, uint16(port)).String() + path
	return func(ctx context.Context) error {
		req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
		if err != nil {
			return err
		}
		resp, err := client.Do(req)
		if err != nil {
			return err
		}
		defer resp.Body.Close()
		_, _ = io.Copy(io.Discard, resp.Body)
		if resp.StatusCode != http.StatusOK {
			return fmt.Errorf("%s: %s", path, resp.Status)
		}
		return nil
	}, nil
}
