//go:build !linux

package metal

import (
	"context"
	"errors"
	"io"
	"net"
	"net/netip"

	"bastide/internal/sim/hardware"
)

var errLinux = errors.New("real Talos nodes run on Linux only")

// Farm is never made here.
type Farm struct {
	hardware.Machines
	hardware.Trouble
	io.Closer
}

// New fails.
func New(Options) (*Farm, error) { return nil, errLinux }

// Network is empty, because real nodes need Linux.
func (*Farm) Network() string { return "" }

// Share fails, because real nodes need Linux.
func (*Farm) Share(string) error { return errLinux }

// Dial fails, because real nodes need Linux.
func Dial(context.Context, string, netip.Addr, netip.AddrPort) (net.Conn, error) {
	return nil, errLinux
}

// Enter fails, because real nodes need Linux.
func Enter(string) error { return errLinux }

// Boot fails.
func Boot() error { return errLinux }

// Kubelet fails.
func Kubelet([]string) error { return errLinux }

func probe() error { return errLinux }
