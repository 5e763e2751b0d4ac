//go:build !linux

package fabric

import "net"

// dropPackets does nothing, because only Linux has socket filters. Clients connect, and admit leaves them without an
// answer.
func dropPackets(net.Listener) {}
