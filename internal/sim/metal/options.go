// Package metal runs the region's servers as real Talos nodes: Talos's own machined in
// its own namespaces, as Talos runs in a container. The region's private networks are
// bridges, on which its load balancers, gateways and databases answer. What a container
// lacks (disks, a boot loader, time sync, upgrades) is missing here too.
package metal

import (
	"log/slog"
	"net/http"
	"net/netip"

	"bastide/internal/sim/dns"
	"bastide/internal/sim/fabric"
)

// BootCommand is the hidden command that starts this program again as the firmware of a
// machine. It is process 1 of its own namespaces, mounts the file systems and becomes
// Talos.
const BootCommand = "sim-boot"

// Options configures a farm of real machines.
type Options struct {
	Fabric *fabric.Fabric
	Dir    string // holds the disks
	// Self is this program. It starts itself again as the firmware of a machine and as the
	// kubelet of a node.
	Self string
	// Programs are the paths of the nodes' programs, by name.
	Programs map[string]string
	Cloud    string      // address of Scaleway's API
	Names    *dns.Server // of the account's zones; nil for none
	Log      *slog.Logger
	// Service returns the region's service for a call to the internet, or nil. It may be nil itself.
	Service func(*http.Request) http.Handler
	// Admin is the source of the admin's packets to public nodes; by default 198.51.100.7.
	Admin netip.Addr
}
