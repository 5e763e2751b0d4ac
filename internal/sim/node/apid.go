package node

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	cosi "github.com/cosi-project/runtime/api/v1alpha1"
	"github.com/cosi-project/runtime/pkg/state"
	"github.com/cosi-project/runtime/pkg/state/protobuf/server"
	"github.com/siderolabs/talos/pkg/machinery/api/cluster"
	"github.com/siderolabs/talos/pkg/machinery/api/inspect"
	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	"github.com/siderolabs/talos/pkg/machinery/api/storage"
	timeapi "github.com/siderolabs/talos/pkg/machinery/api/time"
	"github.com/siderolabs/talos/pkg/machinery/resources/runtime"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
)

const (
	apiPort    = 50000
	trustdPort = 50001
	// largestMessage is Talos's own limit of a message in bytes.
	largestMessage = 32 << 20
)

// apid is the open Talos API of a node.
type apid struct {
	server      *grpc.Server
	maintenance bool
	cert        *certCache
	slams       atomic.Bool // it hangs up on who calls, as while it ends
}

// slammed is a listener that resets connections while the API ends.
type slammed struct {
	net.Listener
	api *apid
}

func (l slammed) Accept() (net.Conn, error) {
	for {
		c, err := l.Listener.Accept()
		if err != nil || !l.api.slams.Load() {
			return c, err
		}
		if tcp, ok := c.(*net.TCPConn); ok {
			_ = tcp.SetLinger(0)
		}
		_ = c.Close()
	}
}

// openMaintenance serves the API that anybody can read and that accepts a configuration.
func (n *node) openMaintenance() (*apid, error) {
	c := &certCache{make: n.maintenanceCertificate}
	a := &apid{maintenance: true, cert: c}
	n.services.open()
	return a, n.openAPI(a, n.maintenanceTLS(c))
}

// openControlPlaneAPI serves the API with a certificate that the node signs itself.
func (n *node) openControlPlaneAPI() error {
	c := &certCache{make: n.apiCertificate}
	if err := n.openAPI(&apid{cert: c}, n.mutualTLS(c.get)); err != nil {
		return err
	}
	n.services.open()
	return nil
}

func (n *node) openAPI(a *apid, conf *tls.Config) error {
	guard := &gate{node: n, maintenance: a.maintenance}
	a.server = grpc.NewServer(
		grpc.Creds(credentials.NewTLS(conf)), grpc.MaxRecvMsgSize(largestMessage), grpc.SharedWriteBuffer(true),
		grpc.UnaryInterceptor(guard.unary), grpc.StreamInterceptor(guard.stream),
		grpc.UnknownServiceHandler(guard.unknown),
	)
	api := &talosAPI{node: n}
	machine.RegisterMachineServiceServer(a.server, api)
	machine.RegisterImageServiceServer(a.server, &imageAPI{node: n})
	machine.RegisterLifecycleServiceServer(a.server, &lifecycleAPI{node: n})
	machine.RegisterDebugServiceServer(a.server, machine.UnimplementedDebugServiceServer{})
	cluster.RegisterClusterServiceServer(a.server, &clusterAPI{node: n})
	inspect.RegisterInspectServiceServer(a.server, inspect.UnimplementedInspectServiceServer{})
	storage.RegisterStorageServiceServer(a.server, &storageAPI{node: n})
	timeapi.RegisterTimeServiceServer(a.server, &timeAPI{node: n})
	resources := &encodedState{CoreState: state.Filter(n.resources, n.accessPolicy)}
	cosi.RegisterStateServer(a.server, server.NewState(resources))

	r := runtime.NewAPIServiceConfig()
	s := r.TypedSpec()
	s.ListenAddress, s.NodeRoutingDisabled, s.ReadonlyRoleMode, s.SkipVerifyingClientCert = fmt.Sprintf(":%d", apiPort), a.maintenance, a.maintenance, a.maintenance
	n.put(r)
	listeners, err := n.listen(apiPort)
	if err != nil {
		return err
	}
	n.mu.Lock()
	if n.closed {
		n.mu.Unlock()
		for _, l := range listeners {
			_ = l.Close()
		}
		return context.Canceled
	}
	n.listeners = a
	n.mu.Unlock()
	for _, l := range listeners { // not spawned: Serve returns after the calls do, see closeAPI
		go func() { _ = a.server.Serve(slammed{l, a}) }()
	}
	return nil
}

// closeAPI ends the API: calls get a moment to finish, then connections are cut.
// It does not wait longer: a call that ends with a power loss returns only when the
// machine is off, and that waits for closeAPI.
func (n *node) closeAPI() {
	n.mu.Lock()
	a := n.listeners
	n.listeners = nil
	n.mu.Unlock()
	if a == nil {
		return
	}
	done := make(chan struct{})
	go func() { a.server.GracefulStop(); close(done) }()
	t := time.NewTimer(time.Second)
	defer t.Stop()
	select {
	case <-done:
	case <-t.C:
	case <-n.ctx.Done(): // power is gone or the node goes down
	}
	go a.server.Stop() // it would wait for GracefulStop, and that for the call
}

// certCache keeps a certificate until its input changes.
type certCache struct {
	mu   sync.Mutex
	make func() (*tls.Certificate, error)
	have *tls.Certificate

	asking bool // another call is already asking for the next one
	stale  bool // what that one is made of has changed since it was asked for
}

func (c *certCache) get() (*tls.Certificate, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.have == nil {
		made, err := c.make()
		if err != nil {
			return nil, err
		}
		c.have = made
	}
	return c.have, nil
}

func (c *certCache) renew() {
	c.mu.Lock()
	c.have = nil
	c.mu.Unlock()
}

// become changes how the next certificates are made.
func (c *certCache) become(another func() (*tls.Certificate, error)) {
	c.mu.Lock()
	c.make, c.have = another, nil
	c.mu.Unlock()
}

// ask says whether to request the next certificate now. During a request it notes that
// another one is needed.
func (c *certCache) ask() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.asking {
		c.stale = true
		return false
	}
	c.asking, c.stale = true, false
	return true
}

// take serves the requested certificate. It returns false if another one is needed by now.
func (c *certCache) take(made *tls.Certificate) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.have = made
	c.asking, c.stale = c.stale, false
	return !c.asking
}
