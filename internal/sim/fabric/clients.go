package fabric

import (
	"fmt"
	"maps"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
)

// Clients has the public addresses from which this machine's programs seem to come. They all connect from Operator,
// so a process is recognised by its socket. A program without an address is inside nearly every range; see Covers.
type Clients struct {
	mu        sync.Mutex
	all       netip.Addr
	processes map[int]netip.Addr
}

// Set gives an address to all programs that have none of their own.
func (c *Clients) Set(address netip.Addr) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.all = address
}

// SetProcess gives an address to a process and to its descendants.
func (c *Clients) SetProcess(pid int, address netip.Addr) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.processes == nil {
		c.processes = map[int]netip.Addr{}
	}
	c.processes[pid] = address
}

// OfProcess returns the address of a process, or the zero value.
func (c *Clients) OfProcess(pid int) netip.Addr {
	return c.find(func(p int) bool { return p == pid })
}

// Of returns the address of the program behind an accepted connection, or the zero value.
func (c *Clients) Of(conn net.Conn) netip.Addr {
	socket := sync.OnceValue(func() string {
		from, isTCP := conn.RemoteAddr().(*net.TCPAddr)
		to, _ := conn.LocalAddr().(*net.TCPAddr)
		if !isTCP || from.IP.To4() == nil {
			return ""
		}
		return socketOf(from.AddrPort(), to.AddrPort())
	})
	return c.find(func(pid int) bool { return socket() != "" && holds(pid, socket()) })
}

// find returns the address of the process that is meant, or else that of all programs.
func (c *Clients) find(meant func(pid int) bool) netip.Addr {
	c.mu.Lock()
	all := c.all
	processes := maps.Clone(c.processes)
	c.mu.Unlock()

	for pid, address := range processes {
		for family := []int{pid}; len(family) > 0; family = family[1:] {
			if meant(family[0]) {
				return address
			}
			for _, child := range childrenOf(family[0]) {
				if !processes[child].IsValid() {
					family = append(family, child)
				}
			}
		}
	}
	return all
}

func childrenOf(pid int) (children []int) {
	lists, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", pid))
	for _, list := range lists {
		text, _ := os.ReadFile(list) // a thread that has ended has no children
		for field := range strings.FieldsSeq(string(text)) {
			if child, err := strconv.Atoi(field); err == nil {
				children = append(children, child)
			}
		}
	}
	return children
}
