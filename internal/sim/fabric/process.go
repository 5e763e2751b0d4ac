package fabric

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
)

// socketOf is the inode of the socket of this machine that connects two IPv4 addresses, or empty.
// Both ends count: Linux gives one local port to connections with different destinations.
func socketOf(from, to netip.AddrPort) string {
	f, err := os.Open("/proc/net/tcp")
	if err != nil {
		return ""
	}
	defer f.Close()
	local := procAddress(from)
	remote := procAddress(to)
	for lines := bufio.NewScanner(f); lines.Scan(); {
		if c := strings.Fields(lines.Text()); len(c) > 9 && c[1] == local && c[2] == remote && c[9] != "0" {
			return c[9]
		}
	}
	return ""
}

// procAddress writes an IPv4 address as /proc/net/tcp does.
func procAddress(at netip.AddrPort) string {
	a := at.Addr().As4()
	return fmt.Sprintf("%08X:%04X", binary.NativeEndian.Uint32(a[:]), at.Port())
}

// holds says whether a process has a socket open.
func holds(pid int, socket string) bool {
	folder := fmt.Sprintf("/proc/%d/fd", pid)
	open, _ := os.ReadDir(folder)
	for _, o := range open {
		if at, _ := os.Readlink(filepath.Join(folder, o.Name())); at == "socket:["+socket+"]" {
			return true
		}
	}
	return false
}
