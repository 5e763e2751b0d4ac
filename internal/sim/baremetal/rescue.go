package baremetal

import (
	"cmp"
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/subtle"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/netip"
	"slices"
	"sync"

	"golang.org/x/crypto/ssh"

	"bastide/internal/sim/fabric"
	"bastide/internal/sim/hardware"
)

// SSHPort is the port of all rescue systems: 22, or 2022 if that is for root only or belongs to this
// machine's own SSH server.
var SSHPort = sync.OnceValue(func() int {
	l, err := net.Listen("tcp", "127.52.255.254:22")
	if err != nil {
		return 2022
	}
	_ = l.Close()
	return 22
})

// rescue is a rescue system while it runs.
type rescue struct {
	clients  *fabric.Clients
	machine  hardware.Metal
	folder   string
	volumes  hardware.Volumes
	parts    []volumePartition // of an Instance
	log      *slog.Logger
	server   *ssh.ServerConfig // for the next client
	listener net.Listener
	ctx      context.Context // of all its processes
	cancel   context.CancelFunc
	running  sync.WaitGroup

	mu    sync.Mutex
	open  map[net.Conn]struct{}
	lacks []string // the programs that are not installed
	raid  []member
}

// boot starts a rescue system with a new host key.
func boot(
	m hardware.Metal, folder string, volumes hardware.Volumes, network *fabric.Fabric, log *slog.Logger,
) (*rescue, error) {
	r := &rescue{machine: m, folder: folder, volumes: volumes, log: log, open: map[net.Conn]struct{}{},
		lacks: slices.Clone(m.Rescue.Lacks)}
	err := errors.Join(r.assemble(), r.plugVolumes())
	if err != nil {
		return nil, err
	}
	if r.server, err = r.withNewKey(); err != nil {
		return nil, err
	}
	if r.listener, err = listen(network, m.PublicIPs); err != nil {
		return nil, err
	}
	r.clients = &network.Clients
	r.ctx, r.cancel = context.WithCancel(context.Background())
	r.running.Go(r.accept)
	return r, nil
}

// withNewKey returns the settings of the SSH server with a new host key.
func (r *rescue) withNewKey() (*ssh.ServerConfig, error) {
	_, private, err := ed25519.GenerateKey(rand.Reader)
	if err != nil {
		return nil, err
	}
	key, err := ssh.NewSignerFromKey(private)
	if err != nil {
		return nil, err
	}
	c := &ssh.ServerConfig{ServerVersion: "SSH-2.0-OpenSSH_8.2p1 Ubuntu-4ubuntu0.11", PublicKeyCallback: r.knowsKey,
		PasswordCallback: r.knowsPassword}
	c.AddHostKey(key)
	return c, nil
}

// listen opens the port on the first address that is one of this machine.
func listen(network *fabric.Fabric, addresses []netip.Addr) (net.Listener, error) {
	for _, a := range addresses {
		if !network.IsPublic(a) {
			continue
		}
		return network.ListenPublic(netip.AddrPortFrom(a, uint16(SSHPort())))
	}
	return nil, errors.New("the server has no address on this machine")
}

func (r *rescue) knowsKey(who ssh.ConnMetadata, key ssh.PublicKey) (*ssh.Permissions, error) {
	for _, line := range r.machine.Rescue.AuthorizedKeys {
		known, _, _, _, err := ssh.ParseAuthorizedKey([]byte(line))
		if err == nil && who.User() == r.machine.Rescue.User && string(known.Marshal()) == string(key.Marshal()) {
			return nil, nil
		}
	}
	return nil, fmt.Errorf("user %q may not log in with %s", who.User(), ssh.FingerprintSHA256(key))
}

func (r *rescue) knowsPassword(who ssh.ConnMetadata, password []byte) (*ssh.Permissions, error) {
	if who.User() == r.machine.Rescue.User && len(password) > 0 &&
		subtle.ConstantTimeCompare(password, []byte(r.machine.Rescue.Password)) == 1 {
		return nil, nil
	}
	return nil, fmt.Errorf("user %q has another password", who.User())
}

// halt cuts the power: it returns when no process of the system is left.
func (r *rescue) halt() {
	r.cancel()
	_ = r.listener.Close()
	r.mu.Lock()
	for c := range r.open {
		_ = c.Close()
	}
	r.mu.Unlock()
	r.running.Wait()
	if err := r.stopRAID(); err != nil {
		r.log.Error("the RAID does not stop", "err", err)
	}
	if err := r.unplugVolumes(); err != nil {
		r.log.Error("a volume lost what the rescue system wrote", "err", err)
	}
}

func (r *rescue) accept() {
	for {
		c, err := r.listener.Accept()
		if err != nil {
			if !errors.Is(err, net.ErrClosed) {
				r.log.Error("the rescue system cannot accept connections", "err", err)
			}
			return
		}
		server := r.server
		if r.machine.Rescue.Impostor { // the next client meets another one
			if r.server, err = r.withNewKey(); err != nil {
				return
			}
		}
		r.running.Go(func() { r.serve(c, server) })
	}
}

func (r *rescue) serve(c net.Conn, server *ssh.ServerConfig) {
	defer c.Close()
	r.mu.Lock()
	r.open[c] = struct{}{}
	r.mu.Unlock()
	defer func() {
		r.mu.Lock()
		delete(r.open, c)
		r.mu.Unlock()
	}()
	if r.ctx.Err() != nil || !fabric.Admits(r.machine.Group, cmp.Or(r.clients.Of(c), fabric.Operator), 22) {
		return
	}
	_, channels, requests, err := ssh.NewServerConn(c, server)
	if err != nil {
		r.log.Info("login to the rescue system failed", "from", c.RemoteAddr(), "err", err)
		return
	}
	r.running.Go(func() { ssh.DiscardRequests(requests) })
	for asked := range channels {
		if asked.ChannelType() != "session" {
			_ = asked.Reject(ssh.Prohibited, "the rescue system only runs commands")
			continue
		}
		if channel, requests, err := asked.Accept(); err == nil {
			r.running.Go(func() { r.session(channel, requests) })
		}
	}
}

// session runs one command. It goes on when the client is gone, as without a terminal,
// until it reads or writes.
func (r *rescue) session(channel ssh.Channel, requests <-chan *ssh.Request) {
	defer channel.Close()
	for q := range requests {
		var command struct{ Text string }
		ok := q.Type == "env" || q.Type == "exec" && ssh.Unmarshal(q.Payload, &command) == nil
		if q.WantReply {
			_ = q.Reply(ok, nil)
		}
		if q.Type != "exec" || !ok {
			continue
		}
		r.running.Go(func() { ssh.DiscardRequests(requests) })
		ctx := r.ctx
		if r.machine.Rescue.User == "root" {
			ctx = context.WithValue(ctx, asRoot{}, true)
		}
		status := r.run(ctx, command.Text, channel, channel, channel.Stderr())
		_, _ = channel.SendRequest("exit-status", false, ssh.Marshal(struct{ Status uint32 }{uint32(status)}))
		return
	}
}
