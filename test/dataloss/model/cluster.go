// Package model is a cluster without processes or sockets, so that it can run in the fake time of testing/synctest. It
// speaks the protocols of Talos and Kubernetes, and has one control plane node. Its etcd is a map, which becomes a real
// database file in a snapshot. It runs no pods: claims bind at once, and every workload is ready.
package model

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"sync"
	"syscall"
	"time"

	"google.golang.org/grpc/test/bufconn"

	"bastide/internal/sim/hardware"
	"bastide/test/dataloss/ledger"
)

// Cluster runs the Instances of a region.
type Cluster struct {
	// Region calls Scaleway's API, as the storage driver does.
	Region func(ctx context.Context, method, path, body string) (status int, answer []byte)
	// Change runs a call of Talos's API that changes something, unless its caller is killed before.
	Change func(path string, effect func()) error
	// FailsOver keeps each volume on its node until that is out of service, and lets Change see all calls to Kubernetes.
	FailsOver bool
	// RunsPinnedPods gives each Deployment that selects a node by its name a pod there.
	RunsPinnedPods bool

	dir      string
	api      *http.Server
	listener *bufconn.Listener

	mu    sync.Mutex // the region takes it in its calls, so nobody calls the region with it
	nodes map[string]*node
	conns []net.Conn

	etcdMu sync.Mutex
	etcd   *etcd // nil without data

	taken map[string]ledger.Move // the moves that have begun, by PersistentVolume; etcdMu guards both
	moves []ledger.Move
}

const bufferSize = 16 << 10

// New keeps its files in a folder.
func New(dir string) *Cluster {
	c := &Cluster{dir: dir, nodes: map[string]*node{}, listener: bufconn.Listen(bufferSize),
		taken: map[string]ledger.Move{}}
	c.api = &http.Server{Handler: http.HandlerFunc(c.serveCommand), ErrorLog: log.New(io.Discard, "", 0),
		ReadHeaderTimeout: time.Minute,
		TLSConfig: &tls.Config{SessionTicketsDisabled: true,
			GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) {
				return c.running(true).apiCertificate, nil
			}}}
	go func() { _ = c.api.ServeTLS(c.listener, "", "") }()
	return c
}

// Close ends all that runs.
func (c *Cluster) Close() error {
	c.HangUp()
	for _, n := range c.nodes {
		n.server.Stop()
	}
	return c.api.Close()
}

// HangUp closes all connections, as the end of a process does.
func (c *Cluster) HangUp() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, conn := range c.conns {
		_ = conn.Close()
	}
	c.conns = nil
}

// running is the configured node of a role. Without one, it is off.
func (c *Cluster) running(controlPlane bool) (none machineState) {
	for _, m := range c.machines() {
		spare := strings.Contains(m.Name, "-more-") // the applications stay in the first pool
		if m.on && !spare && m.config != nil && m.config.Machine().Type().IsControlPlane() == controlPlane {
			return m
		}
	}
	return none
}

func (c *Cluster) machines() (all []machineState) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, n := range c.nodes {
		all = append(all, n.machineState)
	}
	return all
}

func (c *Cluster) hasData() bool {
	c.etcdMu.Lock()
	defer c.etcdMu.Unlock()
	return c.etcd != nil
}

// Dial connects to an address of the private network.
func (c *Cluster) Dial(ctx context.Context, _, address string) (net.Conn, error) {
	to, _ := netip.ParseAddrPort(address) // a name is refused like any other address
	var listener *bufconn.Listener
	if (to.Port() == 6443 || address == "localhost:7445") && c.running(true).on && c.hasData() {
		listener = c.listener
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, n := range c.nodes {
		if to.Port() == 50000 && n.on && n.address() == to.Addr() {
			listener = n.listener
		}
	}
	if listener == nil {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: syscall.ECONNREFUSED}
	}
	conn, err := listener.DialContext(ctx)
	if err == nil {
		c.conns = append(c.conns, conn)
	}
	return conn, err
}

// PowerOn is of hardware.Machines, like the following.
func (c *Cluster) PowerOn(m hardware.Machine) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.nodes[m.ServerID] == nil {
		c.nodes[m.ServerID] = newNode(c)
	}
	n := c.nodes[m.ServerID]
	n.Machine = m
	n.wanted = true
	if !n.broken {
		n.boot()
	}
}

// PowerOff keeps the node's configuration and data.
func (c *Cluster) PowerOff(id string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if n := c.nodes[id]; n != nil {
		n.wanted = false
		n.halt()
	}
}

// Shutdown is the same as a loss of power, because no process has anything to finish.
func (c *Cluster) Shutdown(id string) { c.PowerOff(id) }

// Reboot takes no time.
func (c *Cluster) Reboot(m hardware.Machine) { c.PowerOn(m) }

// Remove forgets a node, and with the control plane node also etcd.
func (c *Cluster) Remove(id string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	n := c.nodes[id]
	if n == nil {
		return
	}

	delete(c.nodes, id)
	go func() {
		n.server.Stop()
		n.wipeEtcd()
	}()
}

// Filter does nothing, because the nodes have no public address.
func (*Cluster) Filter(string, *hardware.SecurityGroup) {}

// Join does nothing, because no node is on Elastic Metal.
func (*Cluster) Join(string, []hardware.NIC) {}

// DeleteVolume does nothing, because the region has the content of claims.
func (*Cluster) DeleteVolume(string) {}

// Balancers passes every check. Dial leads to the API server by itself.
type Balancers struct{}

// Apply is of hardware.Balancers, like the following.
func (Balancers) Apply(hardware.Balancer) {}

// Remove has nothing to stop.
func (Balancers) Remove(string) {}

// Health is always good.
func (Balancers) Health(string, hardware.Backend, netip.Addr) hardware.Health {
	return hardware.Health{Checked: true, Up: true}
}

var errNoEtcd = errors.New("etcd does not run")
