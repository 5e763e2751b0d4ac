//go:build !linux

package fabric

import "net"

// dropPackets does nothing, because it is written only for Linux. Clients connect, and admit leaves them without an
// answer.
func dropPackets(net.Listener) {}
