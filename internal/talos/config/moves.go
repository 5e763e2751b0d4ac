package config

import (
	"slices"
	"strings"
)

// move is a key of a document of Talos 1.14, and its place before.
type move struct{ kind, key, old string }

// moves are the keys that only moved. take has those with a new shape.
var moves = []move{
	{"KubeClusterConfig", "clusterName", "cluster.clusterName"},
	{"KubeClusterConfig", "endpoint", "cluster.controlPlane.endpoint"},
	{"KubeNodeConfig", "nodeIP", "machine.kubelet.nodeIP"},
	{"KubeNodeConfig", "skipNodeRegistration", "machine.kubelet.skipNodeRegistration"},
	{"KubeNodeConfig", "registerWithFQDN", "machine.kubelet.registerWithFQDN"},
	{"KubeNodeConfig", "labels", "machine.nodeLabels"},
	{"KubeNodeConfig", "annotations", "machine.nodeAnnotations"},
	{"KubeNodeConfig", "taints", "machine.nodeTaints"},
	{"KubeletConfig", "image", "machine.kubelet.image"},
	{"KubeletConfig", "config", "machine.kubelet.extraConfig"},
	{"KubeletConfig", "extraArgs", "machine.kubelet.extraArgs"},
	{"KubeletConfig", "clusterDNS", "machine.kubelet.clusterDNS"},
	{"KubeletConfig", "defaultRuntimeSeccompProfileEnabled", "machine.kubelet.defaultRuntimeSeccompProfileEnabled"},
	{"KubeCredentialProviderConfig", "configuration", "machine.kubelet.credentialProviderConfig"},
	{"KubeNetworkConfig", "dnsDomain", "cluster.network.dnsDomain"},
	{"KubeNetworkConfig", "podSubnets", "cluster.network.podSubnets"},
	{"KubeNetworkConfig", "serviceSubnets", "cluster.network.serviceSubnets"},
	{"KubePrismConfig", "port", "machine.features.kubePrism.port"},
	{"ResolverConfig", "hostDNS", "machine.features.hostDNS"},
	{"KubeTalosAPIAccessConfig", "allowedRoles", "machine.features.kubernetesTalosAPIAccess.allowedRoles"},
	{"KubeTalosAPIAccessConfig", "allowedKubernetesNamespaces", "machine.features.kubernetesTalosAPIAccess.allowedKubernetesNamespaces"},
	{"DiscoveryIdentityConfig", "clusterID", "cluster.id"},
	{"DiscoveryIdentityConfig", "clusterSecret", "cluster.secret"},
	{"KubeAPIServerConfig", "image", "cluster.apiServer.image"},
	{"KubeAPIServerConfig", "extraArgs", "cluster.apiServer.extraArgs"},
	{"KubeAPIServerConfig", "env", "cluster.apiServer.env"},
	{"KubeAPIServerConfig", "resources", "cluster.apiServer.resources"},
	{"KubeAPIServerConfig", "certExtraSANs", "cluster.apiServer.certSANs"},
	{"KubeAPIServerConfig", "apiPort", "cluster.controlPlane.localAPIServerPort"},
	{"KubeAuditPolicyConfig", "configuration", "cluster.apiServer.auditPolicy"},
	{"KubeControllerManagerConfig", "image", "cluster.controllerManager.image"},
	{"KubeControllerManagerConfig", "extraArgs", "cluster.controllerManager.extraArgs"},
	{"KubeControllerManagerConfig", "env", "cluster.controllerManager.env"},
	{"KubeControllerManagerConfig", "resources", "cluster.controllerManager.resources"},
	{"KubeSchedulerConfig", "image", "cluster.scheduler.image"},
	{"KubeSchedulerConfig", "extraArgs", "cluster.scheduler.extraArgs"},
	{"KubeSchedulerConfig", "env", "cluster.scheduler.env"},
	{"KubeSchedulerConfig", "resources", "cluster.scheduler.resources"},
	{"KubeSchedulerConfig", "config", "cluster.scheduler.config"},
	{"KubeProxyConfig", "image", "cluster.proxy.image"},
	{"KubeProxyConfig", "extraArgs", "cluster.proxy.extraArgs"},
	{"KubeProxyConfig", "mode", "cluster.proxy.mode"},
	{"KubeCoreDNSConfig", "image", "cluster.coreDNS.image"},
	{"SysctlConfig", "params", "machine.sysctls"},
	{"SysfsConfig", "params", "machine.sysfs"},
	{"UdevRulesConfig", "rules", "machine.udev.rules"},
}

// switches are the keys that say the opposite in the older form.
var switches = []move{
	{"KubeControllerManagerConfig", "enabled", "machine.controlPlane.controllerManager.disabled"},
	{"KubeSchedulerConfig", "enabled", "machine.controlPlane.scheduler.disabled"},
	{"KubeProxyConfig", "enabled", "cluster.proxy.disabled"},
	{"KubeCoreDNSConfig", "enabled", "cluster.coreDNS.disabled"},
}

// list is an older list whose items are documents now. An item has a name and one more key.
type list struct{ kind, key, old, oldKey string }

var lists = []list{
	{"KernelModuleConfig", "parameters", "machine.kernel.modules", "parameters"},
	{"KubeAdmissionControlConfig", "configuration", "cluster.apiServer.admissionControl", "configuration"},
	{"KubeInlineManifestConfig", "manifest", "cluster.inlineManifests", "contents"},
}

// places are the new places of the other keys of machine: and cluster:.
var places = []move{
	{"KubeAPIServerCAConfig", "", "cluster.ca"},
	{"KubeAPIServerCAConfig", "acceptedCAs", "cluster.acceptedCAs"},
	{"KubeAggregatorCAConfig", "", "cluster.aggregatorCA"},
	{"KubeServiceAccountConfig", "", "cluster.serviceAccount"},
	{"KubeAdmissionControlConfig", "", "cluster.apiServer.admissionControl"},
	{"KubeAuthorizerConfig", "", "cluster.apiServer.authorizationConfig"},
	{"KubeAPIServerConfig", "", "cluster.apiServer"},
	{"KubeControllerManagerConfig", "", "cluster.controllerManager"},
	{"KubeSchedulerConfig", "", "cluster.scheduler"},
	{"KubeProxyConfig", "", "cluster.proxy"},
	{"KubeCoreDNSConfig", "", "cluster.coreDNS"},
	{"KubeInlineManifestConfig", "", "cluster.inlineManifests"},
	{"KubeExternalManifestConfig", "", "cluster.extraManifests"},
	{"KubeExternalManifestConfig", "headers", "cluster.extraManifestHeaders"},
	{"KubeEtcdEncryptionConfig", "", "cluster.secretboxEncryptionSecret"},
	{"KubeEtcdEncryptionConfig", "", "cluster.aescbcEncryptionSecret"},
	{"KubeFlannelCNIConfig", "", "cluster.network.cni"},
	{"KubeNetworkConfig", "", "cluster.network"},
	{"KubeClusterConfig", "", "cluster.controlPlane"},
	{"KubeNodeConfig", "taints", "cluster.allowSchedulingOnControlPlanes"},
	{"KubeNodeConfig", "taints", "cluster.allowSchedulingOnMasters"},
	{"DiscoveryServiceConfig", "", "cluster.discovery"},
	{"KubeletConfig", "", "machine.kubelet"},
	{"KubeStaticPodConfig", "", "machine.pods"},
	{"KubeControllerManagerConfig", "", "machine.controlPlane"},
	{"KubeControllerManagerConfig", "", "machine.controlPlane.controllerManager"},
	{"KubeSchedulerConfig", "", "machine.controlPlane.scheduler"},
	{"KernelModuleConfig", "", "machine.kernel"},
	{"UdevRulesConfig", "", "machine.udev"},
	{"CRIBaseRuntimeSpecConfig", "", "machine.baseRuntimeSpecOverrides"},
	{"KubePrismConfig", "", "machine.features.kubePrism"},
	{"KubePrismConfig", "", "machine.features.kubePrism.enabled"},
	{"KubeTalosAPIAccessConfig", "", "machine.features.kubernetesTalosAPIAccess"},
	{"KubeTalosAPIAccessConfig", "", "machine.features.kubernetesTalosAPIAccess.enabled"},
	{"ImageCacheConfig", "", "machine.features.imageCache"},
	{"ResolverConfig", "nameservers", "machine.network.nameservers"},
	{"ResolverConfig", "searchDomains", "machine.network.searchDomains"},
	{"ResolverConfig", "searchDomains", "machine.network.disableSearchDomain"},
	{"StaticHostConfig", "", "machine.network.extraHostEntries"},
	{"LinkConfig", "", "machine.network.interfaces"},
	{"TimeSyncConfig", "", "machine.time"},
	{"EnvironmentConfig", "", "machine.env"},
	{"RegistryMirrorConfig", "", "machine.registries.mirrors"},
	{"RegistryAuthConfig", "", "machine.registries.config"},
	{"UserVolumeConfig", "", "machine.disks"},
	{"VolumeConfig", "encryption", "machine.systemDiskEncryption"},
}

// staying are the older keys that bastide passes on as they are. Talos 1.14 reads them as 1.13 does, and their
// documents have other names or defaults.
//
//nolint:lll // it has long lines of data
var staying = strings.Fields(
	`machine.env machine.pods machine.registries machine.disks machine.time machine.systemDiskEncryption
	machine.baseRuntimeSpecOverrides machine.features.imageCache machine.network.interfaces machine.network.extraHostEntries
	cluster.extraManifests cluster.extraManifestHeaders`)

func stays(old string) bool {
	return slices.ContainsFunc(staying, func(key string) bool { return old == key || strings.HasPrefix(old, key+".") })
}

// deeper says whether keys below this one have places of their own.
func deeper(old string) bool {
	return slices.ContainsFunc(slices.Concat(moves, switches, places), func(m move) bool {
		return strings.HasPrefix(m.old, old+".")
	})
}

// newPlace finds where Talos 1.14 has an older key, such as KubeletConfig.extraArgs.v; empty if
// it did not move.
func newPlace(old string) string {
	best := move{}
	for _, m := range slices.Concat(moves, switches, places) {
		if (old == m.old || strings.HasPrefix(old, m.old+".") || strings.HasPrefix(old, m.old+"[")) && len(m.old) > len(best.old) {
			best = m
		}
	}
	if best.kind == "" {
		return ""
	}
	return strings.TrimSuffix(strings.Trim(best.kind+"."+best.key, ".")+old[len(best.old):], ".")
}
