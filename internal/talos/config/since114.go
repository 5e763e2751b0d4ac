package config

import (
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"bastide/internal/outcome"
)

// since114 are the documents that are new in Talos 1.14. A 1.13 node rejects them.
var since114 = strings.Fields(`UnattendedInstallConfig KubeClusterConfig KubeNodeConfig KubeletConfig KubeNetworkConfig
	KubeFlannelCNIConfig KubeProxyConfig KubeCoreDNSConfig KubeAPIServerConfig KubeAPIServerCAConfig KubeAggregatorCAConfig
	KubeAdmissionControlConfig KubeAuditPolicyConfig KubeAuthenticationConfig KubeAuthorizerConfig KubeControllerManagerConfig
	KubeSchedulerConfig KubeServiceAccountConfig KubeEtcdEncryptionConfig KubePrismConfig KubeTalosAPIAccessConfig KubeStaticPodConfig
	KubeInlineManifestConfig KubeExternalManifestConfig KubeCredentialProviderConfig DiscoveryServiceConfig DiscoveryIdentityConfig
	SecurityProfileConfig FilesystemTrimConfig FilesystemScrubConfig SysctlConfig SysfsConfig KernelModuleConfig UdevRulesConfig
	EtcFileConfig CRICustomizationConfig CRIBaseRuntimeSpecConfig ImageCacheConfig HTTPProbeConfig BGPInstanceConfig VethConfig
	LVMVolumeGroupConfig LVMLogicalVolumeConfig RAIDArrayConfig ContainerConfig`)

// keysSince114 are the keys that Talos 1.14 added to older documents, by kind.
var keysSince114 = map[string][]string{
	"DHCPv4Config":         {"ignoreRoutes"},
	"ResolverConfig":       {"hostDNS", "protocol", "tlsServerName"},
	"TimeSyncConfig":       {"useNTS"},
	"VolumeConfig":         {"filesystem", "trim", "scrub", "allowDiscards", "disableAccessTime"},
	"UserVolumeConfig":     {"xfs", "trim", "scrub", "allowDiscards", "disableAccessTime"},
	"ExistingVolumeConfig": {"trim", "scrub", "disableAccessTime"},
}

// tooNew refuses a document that the file's version does not know. Only the node would reject it.
func (r *Renderer) tooNew(path string, doc *yaml.Node) error {
	kind, node := scalar(doc, "kind")
	what, line := "kind "+kind, 0
	if slices.Contains(since114, kind) {
		line = node.Line
	} else if key := keyIn(doc, keysSince114[kind]); key != nil {
		what, line = "the key "+key.Value+" of "+kind, key.Line
	}
	if line == 0 {
		return nil
	}
	return outcome.Refuse(fmt.Sprintf("%s: %s is not for Talos %s", at(path, line), what, r.estate.Talos.Version),
		"it is new in Talos 1.14, and earlier nodes reject it",
		"write the same setting in the v1alpha1 document (machine: or cluster:), or leave it out")
}

// keyIn finds one of some keys at any depth.
func keyIn(node *yaml.Node, keys []string) *yaml.Node {
	for i, n := range node.Content {
		if node.Kind == yaml.MappingNode && i%2 == 0 && slices.Contains(keys, n.Value) {
			return n
		}
		if found := keyIn(n, keys); found != nil {
			return found
		}
	}
	return nil
}
