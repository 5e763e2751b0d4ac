package node

import (
	"fmt"

	"github.com/siderolabs/talos/pkg/machinery/constants"
)

// manifestVersions are the versions of CoreDNS and flannel in Talos's manifests, each from a release of Talos on. The
// newest release comes first, and takes its versions from the library of Talos that this program links.
var manifestVersions = []struct {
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

// manifestImages are the images of CoreDNS and flannel that the node's version of Talos puts into its manifests.
func (n *node) manifestImages() (coreDNS, flannel string) {
	var minor, patch int
	_, _ = fmt.Sscanf(n.version(), "v1.%d.%d", &minor, &patch)
	coreDNS = n.config().K8sCoreDNSConfig().Image()
	for _, v := range manifestVersions {
		if minor > v.minor || (minor == v.minor && patch >= v.patch) {
			if coreDNS == constants.CoreDNSImage+":"+constants.DefaultCoreDNSVersion {
				coreDNS = constants.CoreDNSImage + ":" + v.coreDNS
			}
			return coreDNS, "ghcr.io/siderolabs/flannel:" + v.flannel
		}
	}
	return coreDNS, flannel
}
