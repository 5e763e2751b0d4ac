// Package relay serves the APIs of Kubernetes and Talos on one port of this computer, and passes each request on with
// the user's credentials.
//
// It ends TLS itself, for three reasons:
//
//   - talosctl 1.13 takes a proxy only from the environment, so its endpoint has to be a plain port. A port that passed
//     on bytes would let every user of this computer configure a node in maintenance mode.
//   - Both sides show a certificate. A program that takes the port while the door is closed learns nothing from the
//     clients, whereas it would learn the password of a proxy-url.
//   - apid resolves a target's name on the node, whose /etc/hosts has only its own name while discovery is off. The
//     relay replaces names with addresses, so no machine configuration has to list all nodes.
package relay

import (
	"bytes"
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"log"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"sync"
	"syscall"
	"time"

	"bastide/internal/outcome"
	"bastide/internal/poll"
)

// Default ports are below those that systems give to outgoing connections, and below NodePorts.
const firstPort, ports = 20000, 10000

// Port is the port of an estate, on every computer.
func Port(project, estate string) uint16 {
	return firstPort + uint16(crc32.ChecksumIEEE([]byte(project+"/"+estate))%ports)
}

// Listen takes a port on 127.0.0.1, or any free one for 0.
func Listen(port uint16) (net.Listener, error) {
	at := fmt.Sprintf("127.0.0.1:%d", port)
	l, err := net.Listen("tcp", at)
	switch {
	case errors.Is(err, syscall.EADDRINUSE):
		return nil,
			outcome.Refuse("the door cannot listen at "+at, "the port is taken, perhaps by a door that is open already",
				"use that door, end the program that has the port, or choose another one with --port")
	case err != nil:
		return nil, outcome.Refuse("the door cannot listen at "+at, err.Error(), "choose another port with --port")
	}
	return l, nil
}

// Relay leads to one cluster.
type Relay struct {
	Kubernetes, Talos *API
	Nodes             map[string]netip.Addr // by name

	probeEvery time.Duration // between two requests of probeConnection; by default 10 seconds, like talosctl's pings
}

// Serve answers the one client that has this certificate (DER) and its key. stop closes the port and all connections.
func (r *Relay) Serve(l net.Listener, keys *Keys, client []byte) (stop func()) {
	life, end := context.WithCancel(context.Background())
	var open sync.Map // from net.Conn to *caller
	server := &http.Server{
		Handler:           http.HandlerFunc(r.pass),
		ReadHeaderTimeout: 10 * time.Second,
		ErrorLog:          silent, // failed handshakes of other programs do not concern the user
		TLSConfig: &tls.Config{Certificates: []tls.Certificate{keys.server}, MinVersion: tls.VersionTLS12,
			ClientAuth: tls.RequireAnyClientCert,
			VerifyConnection: func(c tls.ConnectionState) error {
				if len(c.PeerCertificates) == 0 || !bytes.Equal(c.PeerCertificates[0].Raw, client) {
					return errors.New("not the certificate of this door")
				}
				return nil
			}},
		BaseContext: func(net.Listener) context.Context { return life },
		ConnContext: func(ctx context.Context, c net.Conn) context.Context {
			own := &caller{r.Kubernetes.transport(), r.Talos.transport()}
			open.Store(c, own)
			return context.WithValue(ctx, callerKey{}, own)
		},
		ConnState: func(c net.Conn, state http.ConnState) {
			if state != http.StateClosed && state != http.StateHijacked {
				return
			}
			found, _ := open.LoadAndDelete(c)
			if own, ok := found.(*caller); ok {
				own.kubernetes.CloseIdleConnections()
				own.talos.CloseIdleConnections()
			}
		},
	}
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = server.ServeTLS(l, "", "") // it ends with Close
	}()
	return func() {
		end()
		_ = server.Close()
		<-done
	}
}

var silent = log.New(io.Discard, "", 0)

// caller has the connections of one client. A client that connects again gets new ones, so it does not wait for a node
// that went away without closing its connections.
type caller struct{ kubernetes, talos *http.Transport }

type callerKey struct{}

func (r *Relay) pass(w http.ResponseWriter, req *http.Request) {
	own, _ := req.Context().Value(callerKey{}).(*caller) // Serve sets it
	if req.ProtoMajor == 2 && strings.HasPrefix(req.Header.Get("Content-Type"), grpcType) {
		go probeConnection(req.Context(), own.talos, cmp.Or(r.probeEvery, 10*time.Second))
		r.toTalos(own.talos).ServeHTTP(w, req)
		return
	}
	r.toKubernetes(own.kubernetes).ServeHTTP(w, req)
}

// probeConnection sends requests to a node until a call ends. A node that reboots can forget its connections without
// closing them, and resets them only when something arrives. talosctl 1.13 pings for that reason while it waits, but
// its pings end at the relay.
//
// apid hangs up on a client that pings often, so this is a request that gRPC refuses before any service sees it. A late
// answer means nothing, because it can be behind a download.
func probeConnection(ctx context.Context, by http.RoundTripper, every time.Duration) {
	for {
		if poll.Sleep(ctx, every) != nil {
			return
		}
		// API.connect chooses the server
		req, err := http.NewRequestWithContext(ctx, http.MethodPost, "https://127.0.0.1/", nil)
		if err != nil {
			return
		}
		if answer, err := by.RoundTrip(req); err == nil {
			_ = answer.Body.Close()
		}
	}
}
