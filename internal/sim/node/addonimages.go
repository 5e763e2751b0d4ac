package node

import (
	"fmt"

	"github.com/siderolabs/talos/pkg/machinery/constants"
)

// brought are the versions of CoreDNS and flannel in Talos's manifests, from a release of Talos on. The newest
// comes first. This program has the library of that one.
var brought = []struct {
	minor, patch     int
	coreDNS, flannel string
}{
	{14, 0, constants.DefaultCoreDNSVersion, constants.FlannelVersion},
	{13, 8, "v1.14.6", "0.28.8"},
	{13, 7, "v1.14.4", "0.28.7"},
	{13, 4, "v1.14.2", "v0.28.5"},
	{13, 0, "v1.14.2", "v0.28.4"},
	{0, 0, "v1.13.2", "v0.27.4"},
}

// ownImages are those of CoreDNS and flannel on this node.
func (n *node) ownImages() (coreDNS, flannel string) {
	var minor, patch int
	_, _ = fmt.Sscanf(n.version(), "v1.%d.%d", &minor, &patch)
	coreDNS = n.config().K8sCoreDNSConfig().Image()
	for _, b := range brought {
		if minor > b.minor || minor == b.minor && patch >= b.patch {
			if coreDNS == constants.CoreDNSImage+":"+constants.DefaultCoreDNSVersion {
				coreDNS = constants.CoreDNSImage + ":" + b.coreDNS
			}
			return coreDNS, "ghcr.io/siderolabs/flannel:" + b.flannel
		}
	}
	return coreDNS, flannel
}
