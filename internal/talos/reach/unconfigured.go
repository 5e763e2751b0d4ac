package reach

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/netip"

	"github.com/cosi-project/runtime/pkg/resource"
	"github.com/cosi-project/runtime/pkg/safe"
	"github.com/google/uuid"
	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	"github.com/siderolabs/talos/pkg/machinery/nethelpers"
	"github.com/siderolabs/talos/pkg/machinery/resources/hardware"
	"github.com/siderolabs/talos/pkg/machinery/resources/network"
	"github.com/siderolabs/talos/pkg/machinery/resources/runtime"
)

// ErrSilent means that a machine's Talos API does not answer.
var ErrSilent = errors.New("no answer from Talos")

// Unconfigured is a machine in maintenance mode that belongs to no cluster.
type Unconfigured struct {
	Dial    Dialer
	Address netip.Addr
}

// Hardware is what such a machine tells of itself.
type Hardware struct {
	UUID          string
	Cmdline       string   // of the kernel; empty if this Talos does not tell it
	MACs          []string // of its physical interfaces
	DefaultRoutes int      // of IPv4, in the kernel
	LeasedRoutes  int      // default routes of IPv4 that interfaces ask for; the kernel takes only one of each metric
}

// Is reports whether the machine's UUID is a server's ID.
func (h Hardware) Is(server string) bool { return SameUUID(h.UUID, server) }

// with calls f with a session on one connection.
func (u Unconfigured) with(ctx context.Context, f func(*Session) error) error {
	c := &Client{Limits: Defaults()}
	shaking, cancel := context.WithTimeout(ctx, c.Limits.Contact)
	defer cancel()
	raw, err := u.Dial(shaking, "tcp", netip.AddrPortFrom(u.Address, APIPort).String())
	if err != nil {
		return fmt.Errorf("%w: %w", ErrSilent, err)
	}
	// it has no key that could be known
	conn := tls.Client(raw, &tls.Config{InsecureSkipVerify: true, NextProtos: []string{"h2"}})
	defer Drop(conn)
	if err := conn.HandshakeContext(shaking); err != nil {
		return fmt.Errorf("%w: %w", ErrSilent, err)
	}
	if conn.ConnectionState().PeerCertificates[0].Subject.CommonName != MaintenanceName {
		return errors.New("the machine is not in maintenance mode")
	}
	s, err := c.connect(u.Address, &tls.Config{}, conn, onlyThis)
	if err != nil {
		return err
	}
	defer s.Close()
	s.Clean = func(err error) error { return err } // it was sent no secret
	return f(s)
}

// Hardware reads the machine's firmware, kernel and network.
func (u Unconfigured) Hardware(ctx context.Context) (h Hardware, err error) {
	err = u.with(ctx, func(s *Session) error {
		info, err := ResourceOf[*hardware.SystemInformation](ctx, s, hardware.SystemInformationID)
		if err != nil {
			return err
		}
		h.UUID = info.TypedSpec().UUID
		if line, err := ResourceOf[*runtime.KernelCmdline](ctx, s, runtime.KernelCmdlineID); err == nil {
			h.Cmdline = line.TypedSpec().Cmdline
		}
		links, err := ResourcesOf[*network.LinkStatus](ctx, s)
		if err != nil {
			return err
		}
		for l := range links.All() {
			if l.TypedSpec().Physical() {
				h.MACs = append(h.MACs, net.HardwareAddr(l.TypedSpec().HardwareAddr).String())
			}
		}
		routes, err := ResourcesOf[*network.RouteStatus](ctx, s)
		if err != nil {
			return err
		}
		for route := range routes.All() {
			r := route.TypedSpec()
			if r.Table == nethelpers.TableMain && r.Gateway.Is4() && (!r.Destination.IsValid() || r.Destination.Bits() == 0) {
				h.DefaultRoutes++
			}
		}

		h.LeasedRoutes, err = countLeasedRoutes(ctx, s)
		return err
	})
	return h, err
}

// countLeasedRoutes counts the default routes of IPv4 that Talos was given, before it merges and installs them.
func countLeasedRoutes(ctx context.Context, s *Session) (count int, _ error) {
	unmerged := resource.NewMetadata(network.ConfigNamespaceName, network.RouteSpecType, "", resource.VersionUndefined)
	routes, err := Read(ctx, s, func(ctx context.Context) (safe.List[*network.RouteSpec], error) {
		return safe.StateList[*network.RouteSpec](ctx, s.COSI, unmerged)
	})
	if err != nil {
		return 0, err
	}

	for route := range routes.All() {
		if r := route.TypedSpec(); r.Table == nethelpers.TableMain && r.Gateway.Is4() && r.Destination.Bits() <= 0 {
			count++
		}
	}
	return count, nil
}

// KernelLog reads what the kernel has logged so far.
func (u Unconfigured) KernelLog(ctx context.Context) (text string, err error) {
	err = u.with(ctx, func(s *Session) (err error) {
		text, err = TextOf(ctx, s, func(ctx context.Context) (Parts, error) {
			return s.Machine.Dmesg(ctx, &machine.DmesgRequest{})
		})
		return err
	})
	return text, err
}

// Apply sends documents that are no whole configuration, so the machine stays in maintenance mode.
func (u Unconfigured) Apply(ctx context.Context, documents string) error {
	return u.with(ctx, func(s *Session) error {
		ctx, cancel := context.WithTimeout(ctx, s.Limits.Send)
		defer cancel()
		_, err := s.Machine.ApplyConfiguration(ctx,
			&machine.ApplyConfigurationRequest{Data: []byte(documents), Mode: machine.ApplyConfigurationRequest_AUTO})
		return err
	})
}

// SameUUID compares UUIDs. Some firmware writes the bytes of the first three groups in reverse order.
func SameUUID(a, b string) bool {
	x, err := uuid.Parse(a)
	if err != nil {
		return false
	}
	y, err := uuid.Parse(b)
	if err != nil {
		return false
	}
	turned := x
	for i, from := range []int{3, 2, 1, 0, 5, 4, 7, 6} {
		turned[i] = x[from]
	}
	return x == y || turned == y
}
