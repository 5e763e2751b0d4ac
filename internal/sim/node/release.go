package node

import (
	"fmt"
	"slices"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/config"
)

// kinds113 are the documents of Talos 1.13. This program has the library of 1.14, which
// knows more.
var kinds113 = strings.Fields(`v1alpha1 BlackholeRouteConfig BondConfig BridgeConfig DHCPv4Config DHCPv6Config DummyLinkConfig EnvironmentConfig
	EthernetConfig EventSinkConfig ExistingVolumeConfig ExtensionServiceConfig ExternalVolumeConfig HCloudVIPConfig HostnameConfig
	ImageVerificationConfig KmsgLogConfig KubeSpanConfig KubeSpanEndpointsConfig Layer2VIPConfig LinkAliasConfig LinkConfig
	NetworkDefaultActionConfig NetworkRuleConfig OOMConfig PCIDriverRebindConfig RawVolumeConfig RegistryAuthConfig RegistryMirrorConfig
	RegistryTLSConfig ResolverConfig RoutingRuleConfig SideroLinkConfig StaticHostConfig SwapVolumeConfig TCPProbeConfig TimeSyncConfig
	TrustedRootsConfig UserVolumeConfig VLANConfig VRFConfig VolumeConfig WatchdogTimerConfig WireguardConfig ZswapConfig`)

// documents says whether the node runs Talos 1.14 or later, which has documents for former
// parts of the main one.
func (n *node) documents() bool { return documents(n.version()) }

func documents(version string) bool {
	major, minor := 0, 0
	_, _ = fmt.Sscanf(version, "v%d.%d.", &major, &minor)
	return major > 1 || minor >= 14
}

// knows refuses documents that a version does not know.
func knows(version string, cfg config.Provider) error {
	for _, d := range cfg.Documents() {
		if !documents(version) && !slices.Contains(kinds113, d.Kind()) {
			return fmt.Errorf("error decoding document %s/%s/: %q %q: not registered", d.APIVersion(), d.Kind(), d.Kind(), d.APIVersion())
		}
	}
	return checkDedicatedVolumes(version, cfg)
}
