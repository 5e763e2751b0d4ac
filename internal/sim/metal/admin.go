//go:build linux

package metal

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"
	"runtime"

	"golang.org/x/sys/unix"

	"bastide/internal/sim/fabric"
)

// Network is the path of the network with the public addresses, for Enter and nsenter.
func (f *Farm) Network() string { return f.public.ns.path() }

// Share lets programs in that network reach a loopback address and port of the region's process.
func (f *Farm) Share(address string) error {
	listener, err := f.public.listen(address)
	if err != nil {
		return err
	}
	f.public.also(listener)
	go func() {
		for {
			c, err := listener.Accept()
			if err != nil {
				return
			}
			go func() {
				up, err := net.Dial("tcp", address)
				if err != nil {
					fabric.Reset(c)
					return
				}
				fabric.Splice(c, up)
			}()
		}
	}()
	return nil
}

// Dial connects to an address from inside a network. With the zero value as its source, it is the admin.
func Dial(ctx context.Context, network string, from netip.Addr, to netip.AddrPort) (net.Conn, error) {
	file, err := os.Open(network)
	if err != nil {
		return nil, err
	}
	ns := &namespace{file}
	defer ns.close()
	return ns.dial(ctx, from, to)
}

// Enter starts this program again in a network. It returns nil if it runs there already.
func Enter(network string) error {
	file, err := os.Open(network)
	if err != nil {
		return err
	}
	defer func() { _ = file.Close() }()
	want, err := file.Stat()
	if err != nil {
		return err
	}
	if own, err := os.Stat(ownNetwork); err != nil || os.SameFile(own, want) {
		return err
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	runtime.LockOSThread() // only this thread enters, and it becomes the new program
	if err := unix.Setns(int(file.Fd()), unix.CLONE_NEWNET); err != nil {
		return fmt.Errorf("entering %s: %w", network, err)
	}
	return unix.Exec(self, os.Args, os.Environ())
}
