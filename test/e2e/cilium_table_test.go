//go:build linux && soak

package e2e

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/net/icmp"
	"golang.org/x/net/ipv4"
	"golang.org/x/sys/unix"

	"bastide/internal/estate"
	"bastide/internal/estate/firewall"
)

// sender is a host of the region.
type sender struct {
	name    string
	network string // the path of a namespace; empty to borrow that of another node
	address netip.Addr
	parties []string // what the table calls it
}

// portRange is the column Ports of a row.
type portRange struct {
	protocol    string
	first, last int
}

func portsOf(o firewall.Opening) (s portRange) {
	_, _ = fmt.Sscanf(o.Ports, "%s %d-%d", &s.protocol, &s.first, &s.last) // the numbers are optional
	s.last = max(s.first, s.last)
	return s
}

// probe is one packet to a node. Its source port, or its ID of ICMP, is firstProbe plus its index.
type probe struct {
	from     sender
	protocol string
	port     int
	allowed  bool
}

// firstProbe is below node ports and the ports that Linux chooses.
const firstProbe = 20000

// tryTable sends packets from each node and each other sender to a node of each pool: to the ends of all rows
// of the report's table, and to a port that no row has. Exactly those must arrive that a row allows.
func (r *real) tryTable(e *estate.Estate, others ...sender) {
	rows := firewall.Openings(e)
	nodes := r.senders(e)
	for i, row := range rows {
		if row.Ports == "icmp" && !e.Public() { // the note below the table
			rows[i].From = []string{firewall.Everybody}
		}
	}
	var pools []string
	for i, n := range e.Nodes() {
		if slices.Contains(pools, n.Pool) {
			continue
		}
		pools = append(pools, n.Pool)
		from := slices.Concat(nodes[:i], nodes[i+1:], others)
		if n.Role == estate.RoleControlPlane { // one stands for all: a packet with its own address comes from outside
			succeeds(r.t, inNetwork(nodes[i].network, func() error { return os.WriteFile("/proc/sys/net/ipv4/conf/all/accept_local", []byte("1"), 0o600) }))
			from = append(from, sender{"another control plane node", "", nodes[i].address, nodes[i].parties})
		}
		for j := range from {
			if from[j].network == "" {
				from[j].network = from[0].network
			}
		}
		r.coversRows(rows, n.Pool, from)
		probes := probesOf(rows, n.Pool, from)
		arrived := r.sendProbes(nodes[i], probes)
		open := 0
		for j, k := range probes {
			if arrived[j] {
				open++
			}
			if arrived[j] != k.allowed {
				r.t.Errorf("%s to %s, %s %d: it arrives: %t, but the table says %t", k.from.name, n.Name, k.protocol, k.port, arrived[j], k.allowed)
			}
		}
		r.t.Logf("%s: %d ways are open, and %d are closed", n.Name, open, len(probes)-open)
	}
}

// senders are the nodes, in the order of the file.
func (r *real) senders(e *estate.Estate) []sender {
	var out []sender
	processes := r.processes()
	for _, n := range e.Nodes() {
		s := sender{n.Name, processes[n.Name] + "/ns/net", r.addressOf(n.Name), []string{"nodes"}}
		if n.Role == estate.RoleControlPlane {
			s.parties = append(s.parties, "control plane")
		}
		if !e.Public() { // the note below the table
			s.parties = append(s.parties, firewall.Admins, "load balancers")
		}
		out = append(out, s)
	}
	return out
}

func (r *real) addressOf(node string) netip.Addr {
	return netip.MustParseAddr(r.field("node/"+node, `{.status.addresses[?(@.type=="InternalIP")].address}`))
}

func (s sender) is(party string) bool {
	return party == firewall.Everybody || slices.Contains(s.parties, party)
}

// coversRows fails unless each party of each row has a sender, and another sender is none of them.
func (r *real) coversRows(rows []firewall.Opening, pool string, from []sender) {
	for _, row := range rows {
		if !slices.Contains(row.Pools, pool) {
			continue
		}
		for _, party := range row.From {
			if !slices.ContainsFunc(from, func(s sender) bool { return s.is(party) }) {
				r.t.Errorf("no sender tries %s of %s as %s", row.Name, pool, party)
			}
		}
		if !slices.Contains(row.From, firewall.Everybody) && !slices.ContainsFunc(from, func(s sender) bool {
			return !slices.ContainsFunc(row.From, s.is)
		}) {
			r.t.Errorf("no sender tries %s of %s without the right", row.Name, pool)
		}
	}
}

func probesOf(rows []firewall.Opening, pool string, from []sender) []probe {
	ports := []portRange{{"tcp", 7777, 7777}, {"udp", 7777, 7777}}
	for _, row := range rows {
		s := portsOf(row)
		for _, port := range []int{s.first, s.last} {
			if one := (portRange{s.protocol, port, port}); !slices.Contains(ports, one) {
				ports = append(ports, one)
			}
		}
	}
	var out []probe
	for _, sender := range from {
		for _, p := range ports {
			out = append(out, probe{sender, p.protocol, p.first, slices.ContainsFunc(rows, func(row firewall.Opening) bool {
				s := portsOf(row)
				return slices.Contains(row.Pools, pool) && slices.ContainsFunc(row.From, sender.is) && s.protocol == p.protocol && s.first <= p.first &&
					p.first <= s.last
			})})
		}
	}
	return out
}

// sendProbes says which packets arrive at a node. Raw sockets get them after all filters, even if nothing listens.
// Each packet is sent at least three times, and more often while an allowed one is missing.
func (r *real) sendProbes(to sender, probes []probe) []bool {
	var mu sync.Mutex
	var readers sync.WaitGroup
	var sockets []net.PacketConn
	arrived := make([]bool, len(probes))
	for _, protocol := range []string{"tcp", "udp", "icmp"} {
		var c net.PacketConn
		succeeds(r.t, inNetwork(to.network, func() (err error) {
			c, err = net.ListenPacket("ip4:"+protocol, to.address.String())
			return err
		}))
		sockets = append(sockets, c)
		readers.Go(func() {
			packet := make([]byte, 128)
			for {
				_, from, err := c.ReadFrom(packet)
				if err != nil {
					return
				}
				if i := probeIn(protocol, packet); i >= 0 && i < len(probes) && probes[i].protocol == protocol &&
					probes[i].from.address.String() == from.String() {
					mu.Lock()
					arrived[i] = true
					mu.Unlock()
				}
			}
		})
	}
	for round, missing := 0, true; round < 3 || (missing && round < 30); round++ {
		missing = false
		for i, k := range probes {
			mu.Lock()
			there := arrived[i]
			mu.Unlock()
			if !there {
				missing = missing || k.allowed
				succeeds(r.t, inNetwork(k.from.network, func() error { return k.send(firstProbe+i, to.address) }))
			}
		}
		<-time.After(time.Second) // Talos limits ICMP
	}
	for _, c := range sockets {
		succeeds(r.t, c.Close())
	}
	readers.Wait()
	return arrived
}

// probeIn is the index of the probe that a packet would be.
func probeIn(protocol string, packet []byte) int {
	if protocol != "icmp" {
		return int(binary.BigEndian.Uint16(packet)) - firstProbe
	}
	if packet[0] != byte(ipv4.ICMPTypeEcho) {
		return -1
	}
	return int(binary.BigEndian.Uint16(packet[4:])) - firstProbe
}

func (k probe) send(id int, to netip.Addr) error {
	kind, protocol := unix.SOCK_STREAM, 0
	data := []byte("probe")
	switch k.protocol {
	case "udp":
		kind = unix.SOCK_DGRAM
	case "icmp":
		kind, protocol = unix.SOCK_RAW, unix.IPPROTO_ICMP
		data, _ = (&icmp.Message{Type: ipv4.ICMPTypeEcho, Body: &icmp.Echo{ID: id}}).Marshal(nil) // it fails only for other types
	}
	fd, err := unix.Socket(unix.AF_INET, kind|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, protocol)
	if err != nil {
		return err
	}
	target := &unix.SockaddrInet4{Addr: to.As4(), Port: k.port}
	err = errors.Join(unix.SetsockoptInt(fd, unix.SOL_IP, unix.IP_TRANSPARENT, 1), unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_REUSEADDR, 1),
		unix.SetsockoptLinger(fd, unix.SOL_SOCKET, unix.SO_LINGER, &unix.Linger{Onoff: 1}),
		unix.Bind(fd, &unix.SockaddrInet4{Addr: k.from.address.As4(), Port: id}))
	if err == nil && kind == unix.SOCK_STREAM {
		if err = unix.Connect(fd, target); errors.Is(err, unix.EINPROGRESS) {
			err = nil
		}
	} else if err == nil {
		if err = unix.Sendto(fd, data, 0, target); errors.Is(err, unix.EPERM) {
			err = nil // a security group has dropped it, in the sender's own namespace
		}
	}
	return errors.Join(err, unix.Close(fd))
}

// field reads a field of an object of Kubernetes.
func (r *real) field(object, path string, flags ...string) string {
	r.t.Helper()
	said := r.kubectl(append([]string{"get", object, "-o", "jsonpath=<<" + path + ">>"}, flags...)...)
	_, said, _ = strings.Cut(said, "<<")
	said, _, _ = strings.Cut(said, ">>")
	return said
}
