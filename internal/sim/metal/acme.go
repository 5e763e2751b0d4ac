//go:build linux

package metal

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httputil"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"bastide/internal/sim/fabric"
)

// letsEncrypt is Pebble, Let's Encrypt's test server, under the names of the real one. It has a network of its own,
// from which it reaches the region's public addresses as a stranger does, and nothing else.
type letsEncrypt struct {
	outside *outside
	opt     Options
	ctx     context.Context
	stop    context.CancelFunc
	running sync.WaitGroup
	proxy   func() (http.Handler, error) // the first call starts it
}

// Where Pebble is in its network.
const (
	pebbleAPI        = "127.0.0.1:14000"
	pebbleManagement = "127.0.0.1:15000"
	pebbleNames      = "127.0.0.1:53"
)

// validator is the address from which challenges are checked.
var validator = netip.MustParseAddr("192.0.2.81")

func isLetsEncrypt(host string) bool { return strings.HasSuffix(host, ".api.letsencrypt.org") }

func newLetsEncrypt(o *outside, opt Options) *letsEncrypt {
	l := &letsEncrypt{outside: o, opt: opt}
	l.ctx, l.stop = context.WithCancel(context.Background())
	l.proxy = sync.OnceValues(l.start)
	return l
}

func (l *letsEncrypt) close() {
	l.stop()
	l.running.Wait()
}

func (l *letsEncrypt) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	proxy, err := l.proxy()
	if err != nil {
		http.Error(w, "the simulated region has no Let's Encrypt: "+err.Error(), http.StatusServiceUnavailable)
		return
	}
	proxy.ServeHTTP(w, r)
}

func (l *letsEncrypt) start() (http.Handler, error) {
	if l.opt.Programs[pebble] == "" {
		return nil, errors.New("the program pebble is missing; run `make nodes`")
	}
	ns, err := newNamespace()
	if err != nil {
		return nil, err
	}
	context.AfterFunc(l.ctx, ns.close)
	if err := errors.Join(ns.ip("route add local default dev lo"), l.serve(ns, pebbleNames, l.outside.answerStream),
		l.serve(ns, "0.0.0.0:80", l.forward), l.serve(ns, "0.0.0.0:443", l.forward)); err != nil {
		return nil, err
	}
	cmd, err := l.command()
	if err != nil {
		return nil, err
	}
	ended := make(chan error, 1)
	l.running.Go(func() { ended <- ns.inside(cmd.Run) }) // the kernel ends it with that thread
	roots := x509.NewCertPool()
	roots.AddCert(l.outside.ca.Leaf)
	transport := &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots, ServerName: pebble},
		DialContext: func(ctx context.Context, network, address string) (c net.Conn, err error) {
			err = ns.inside(func() error {
				c, err = (&net.Dialer{}).DialContext(ctx, network, address)
				return err
			})
			return c, err
		}}
	for l.saveRoot(transport) != nil {
		select {
		case err := <-ended:
			return nil, fmt.Errorf("pebble has ended, see pebble.log in the region's folder: %w", err)
		case <-time.After(100 * time.Millisecond):
		}
	}
	return &httputil.ReverseProxy{Transport: transport, Director: func(r *http.Request) {
		r.URL.Scheme, r.URL.Host = "https", pebbleAPI
		if r.URL.Path == "/directory" {
			r.URL.Path = "/dir"
		}
	}}, nil
}

// command writes Pebble's files.
func (l *letsEncrypt) command() (*exec.Cmd, error) {
	own, err := l.outside.certificate(pebble)
	if err != nil {
		return nil, err
	}
	key, err := x509.MarshalPKCS8PrivateKey(own.PrivateKey)
	if err != nil {
		return nil, err
	}
	pair := append(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: own.Certificate[0]}),
		pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})...)
	config := encode(object{"pebble": object{"listenAddress": pebbleAPI, "managementListenAddress": pebbleManagement,
		"httpPort": 80, "tlsPort": 443,
		"certificate": "pebble.pem", "privateKey": "pebble.pem", "keyAlgorithm": "ecdsa"}})
	log, err := os.Create(filepath.Join(l.opt.Dir, "pebble.log"))
	if err != nil {
		return nil, err
	}
	context.AfterFunc(l.ctx, func() { _ = log.Close() })
	cmd := exec.CommandContext(l.ctx, l.opt.Programs[pebble], "-config", "pebble.json", "-dnsserver", pebbleNames)
	cmd.Dir = l.opt.Dir
	cmd.Stdout = log
	cmd.Stderr = log
	cmd.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	// no random delays and refusals; each order is checked
	cmd.Env = []string{"PEBBLE_VA_NOSLEEP=1", "PEBBLE_WFE_NONCEREJECT=0", "PEBBLE_AUTHZREUSE=0"}
	return cmd, errors.Join(os.WriteFile(filepath.Join(l.opt.Dir, "pebble.pem"), pair, 0o600),
		os.WriteFile(filepath.Join(l.opt.Dir, "pebble.json"), config, 0o600))
}

// saveRoot writes the authority that Pebble creates at its start.
func (l *letsEncrypt) saveRoot(transport http.RoundTripper) error {
	r, err := http.NewRequestWithContext(l.ctx, http.MethodGet, "https://"+pebbleManagement+"/roots/0", nil)
	if err != nil {
		return err
	}
	answer, err := transport.RoundTrip(r)
	if err != nil {
		return err
	}
	defer func() { _ = answer.Body.Close() }()
	root, err := io.ReadAll(answer.Body)
	if err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(l.opt.Dir, ACMERoot), root, 0o600)
}

// serve handles the connections to an address in Pebble's network.
func (l *letsEncrypt) serve(ns *namespace, at string, handle func(net.Conn)) error {
	return ns.inside(func() error {
		listener, err := net.Listen("tcp4", at)
		if err != nil {
			return err
		}
		context.AfterFunc(l.ctx, func() { _ = listener.Close() })
		go func() {
			for c, err := listener.Accept(); err == nil; c, err = listener.Accept() {
				go handle(c)
			}
		}()
		return nil
	})
}

// forward leads a connection to the public address that Pebble has called.
func (l *letsEncrypt) forward(c net.Conn) {
	to := netip.MustParseAddrPort(c.LocalAddr().String())
	if !fabric.Routed.Contains(to.Addr()) {
		_ = c.Close()
		return
	}
	up, err := l.opt.Fabric.DialPublic(l.ctx, validator, to.Addr(), int(to.Port()))
	if err != nil {
		_ = c.Close()
		return
	}
	fabric.Splice(c, up)
}
