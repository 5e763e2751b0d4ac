//go:build linux

package metal

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"runtime"
	"strings"

	"golang.org/x/sys/unix"
)

// namespace is a separate network on this machine. It has no name and ends with the last
// process in it.
type namespace struct{ file *os.File }

const ownNetwork = "/proc/thread-self/ns/net"

// newNamespace creates a network with only a loopback interface.
func newNamespace() (*namespace, error) {
	n := &namespace{}
	err := aside(func() error {
		if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
			return fmt.Errorf("making a network namespace: %w", err)
		}
		var err error
		n.file, err = os.Open(ownNetwork)
		return err
	})
	if err != nil {
		return nil, err
	}
	return n, n.ip("link set lo up")
}

func (n *namespace) close() { _ = n.file.Close() }

func (n *namespace) path() string { return fmt.Sprintf("/proc/%d/fd/%d", os.Getpid(), n.file.Fd()) }

// inside runs a function that creates sockets or processes in the namespace.
func (n *namespace) inside(do func() error) error {
	return aside(func() error {
		if err := unix.Setns(int(n.file.Fd()), unix.CLONE_NEWNET); err != nil {
			return fmt.Errorf("entering a network namespace: %w", err)
		}
		return do()
	})
}

// aside runs a function on its own thread, which ends afterwards, because nothing else may
// run in its namespace.
func aside(do func() error) error {
	done := make(chan error)
	go func() {
		runtime.LockOSThread()
		done <- do()
	}()
	return <-done
}

// ip runs the program ip in the namespace, once for each line.
func (n *namespace) ip(lines ...string) error {
	for _, line := range lines {
		err := n.inside(func() error {
			if out, err := exec.Command("ip", strings.Fields(line)...).CombinedOutput(); err != nil {
				return fmt.Errorf("ip %s: %w: %s", line, err, strings.TrimSpace(string(out)))
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// dial connects from an address of the namespace, or from the one that its routes choose.
func (n *namespace) dial(ctx context.Context, from netip.Addr, to netip.AddrPort) (c net.Conn, err error) {
	err = n.inside(func() error {
		d := net.Dialer{LocalAddr: &net.TCPAddr{IP: from.AsSlice()}}
		c, err = d.DialContext(ctx, "tcp", to.String())
		return err
	})
	return c, err
}

// forward makes the namespace a router.
func (n *namespace) forward() error {
	return n.inside(func() error { return os.WriteFile("/proc/sys/net/ipv4/ip_forward", []byte("1"), 0o600) })
}

// table replaces a table of nftables in one step.
func (n *namespace) table(nft, name string, chains ...string) error {
	text := fmt.Sprintf("table ip %[1]s\ndelete table ip %[1]s\ntable ip %[1]s {\n%[2]s\n}\n", name,
		strings.Join(chains, "\n"))
	return n.inside(func() error {
		cmd := exec.Command(nft, "-f", "-")
		cmd.Stdin = strings.NewReader(text)
		if out, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("nft: %w: %s", err, strings.TrimSpace(string(out)))
		}
		return nil
	})
}
