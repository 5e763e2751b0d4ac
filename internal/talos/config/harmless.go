package config

import (
	"cmp"
	"slices"

	"go.yaml.in/yaml/v4"

	"bastide/internal/input"
	"bastide/internal/outcome/mask"
)

//nolint:lll // it has long lines of data
const (
	volumeKinds = "VolumeConfig|UserVolumeConfig|RawVolumeConfig|SwapVolumeConfig|ExistingVolumeConfig|ExternalVolumeConfig|" +
		"LVMLogicalVolumeConfig|LVMVolumeGroupConfig|RAIDArrayConfig|FilesystemTrimConfig|FilesystemScrubConfig|UnattendedInstallConfig"
	linkKinds = "LinkConfig|LinkAliasConfig|BondConfig|BridgeConfig|VLANConfig|VRFConfig|VethConfig|DummyLinkConfig|WireguardConfig|" +
		"EthernetConfig|DHCPv4Config|DHCPv6Config|Layer2VIPConfig|RoutingRuleConfig|BGPInstanceConfig|ResolverConfig|HostnameConfig|" +
		"StaticHostConfig|NetworkRuleConfig|NetworkDefaultActionConfig|KubeSpanConfig|KubeSpanEndpoints|TimeSyncConfig"
	linkFields = `# hostname hostnames auto interface interfaces name link links parent master address addresses cidr network destination gateway
		source src dst table iifName oifName ip aliases nameservers searchDomains domains tlsServerName protocol ports subnet except ingress
		match busPath hardwareAddr permanentAddr pciID driver mode bondMode vlanMode xmitHashPolicy lacpRate primary publicKey endpoint
		endpoints allowedIPs persistentKeepaliveInterval clientIdentifier routerID advertise prefixes holdTime servers devices bootTimeout`
	programKinds = "KubeletConfig|KubeAPIServerConfig|KubeControllerManagerConfig|KubeSchedulerConfig|KubeProxyConfig|KubeCoreDNSConfig"
	programs     = "apiServer|controllerManager|scheduler|proxy|etcd|coreDNS"
	// Those of Kubernetes's own admission plug-ins.
	admissionFields = `# apiVersion kind name enforce enforce-version audit audit-version warn warn-version namespaces runtimeClasses
		usernames type resource scopeName operator values kubeConfigFile`
	webhookFields = "type name timeout authorizedTTL unauthorizedTTL failurePolicy kubeConfigFile expression " +
		"subjectAccessReviewVersion"
)

// harmless are the fields of machine configurations whose values are shown.
//
//nolint:lll // it has long lines of data
var harmless = mask.Allow(map[string]string{
	"*": "apiVersion kind name",

	"v1alpha1":                                 "version",
	"v1alpha1.machine":                         "type certSANs",
	"v1alpha1.machine.kubelet":                 "image clusterDNS",
	"v1alpha1.machine.kubelet.nodeIP":          "validSubnets",
	"v1alpha1.machine.kubelet.extraMounts":     "destination type source",
	"v1alpha1.machine.network|time.**":         linkFields,
	"v1alpha1.machine.install.**":              "disk image size name model serial modalias uuid wwid type busPath extraKernelArgs=",
	"v1alpha1.machine.disks.**":                "device size mountpoint",
	"v1alpha1.machine.files":                   "path op",
	"v1alpha1.machine.registries.mirrors.*":    "endpoints",
	"v1alpha1.machine.systemDiskEncryption.**": "provider cipher options endpoint",
	"v1alpha1.machine.features.**":             "allowedRoles allowedKubernetesNamespaces nodeAddressSortAlgorithm",
	"v1alpha1.machine.logging.destinations":    "endpoint format",
	"v1alpha1.machine.kernel.modules":          "name parameters=",
	"v1alpha1.machine.seccompProfiles":         "name",
	"v1alpha1.machine.pods.**":                 mask.PodFields,

	"v1alpha1.machine.sysctls|sysfs|nodeLabels|nodeTaints":   "*",
	"v1alpha1.machine.kubelet." + mask.ProgramPlaces + ".**": "*",

	"v1alpha1.cluster":                       "clusterName extraManifests",
	"v1alpha1.cluster.controlPlane":          "endpoint",
	"v1alpha1.cluster.network.**":            "name urls dnsDomain podSubnets serviceSubnets",
	"v1alpha1.cluster.discovery.**":          "endpoint",
	"v1alpha1.cluster.externalCloudProvider": "manifests",
	"v1alpha1.cluster.inlineManifests":       "name",
	"v1alpha1.cluster.adminKubeconfig":       "certLifetime",

	"v1alpha1.cluster." +
		programs: "image mode certSANs subnet advertisedSubnets listenSubnets",
	"v1alpha1.cluster." + programs + ".extraVolumes":                  "hostPath mountPath",
	"v1alpha1.cluster." + programs + ".extraArgs|config|resources.**": "*",
	"v1alpha1.cluster.apiServer.auditPolicy.**":                       "*",
	"v1alpha1.cluster.apiServer.admissionControl.**":                  admissionFields,
	"v1alpha1.cluster.apiServer.authorizationConfig.**":               webhookFields,

	volumeKinds +
		".**": `match minSize maxSize type volumeType filesystemType provider cipher options endpoint interval level
		volumeGroup image`,
	linkKinds + ".**": linkFields,

	programKinds: "image mode clusterDNS certExtraSANs",
	programKinds + ".extraArgs|config|resources.**": "*",

	"KubeAuditPolicyConfig.**":      "*",
	"KubeAdmissionControlConfig.**": admissionFields,
	"KubeAuthorizerConfig.**":       webhookFields,
	"KubeAuthenticationConfig.**":   "apiVersion kind url discoveryURL audiences audienceMatchPolicy claim prefix expression message path",
	"KubeEtcdEncryptionConfig.**":   "apiVersion kind resources name",
	"KubeServiceAccountConfig.*":    "issuerURL issuers audiences",
	"KubeClusterConfig":             "clusterName endpoint",
	"KubeNetworkConfig":             "dnsDomain podSubnets serviceSubnets",
	"KubeFlannelCNIConfig":          "backendType",
	"KubePrismConfig":               "tlsServerName",
	"KubeNodeConfig.nodeIP":         "validSubnets",
	"KubeNodeConfig.labels|taints":  "*",
	"KubeStaticPodConfig.pod.**":    mask.PodFields,
	"KubeTalosAPIAccessConfig":      "allowedRoles allowedKubernetesNamespaces",

	"ExtensionServiceConfig":             "environment=",
	"ExtensionServiceConfig.configFiles": "mountPath",
	"ContainerConfig.**":                 "image name source destination size profile add drop mode cpu memory environment=",
	"RegistryMirrorConfig.endpoints":     "url",
	"SysctlConfig|SysfsConfig.params":    "*",
	"KernelModuleConfig":                 "parameters=",
	"PCIDriverRebindConfig":              "targetDriver",
	"WatchdogTimerConfig":                "device timeout",
	"OOMConfig":                          "triggerExpression cgroupRankingExpression sampleInterval",

	"KubeExternalManifestConfig|KmsgLogConfig|HTTPProbeConfig|TCPProbeConfig|EventSinkConfig|DiscoveryServiceConfig": "url endpoint interval timeout",
})

// harmlessEncoded is harmless for what Talos has encoded. It writes text in quotes, so a number is no
// password there, as it may be in a patch.
var harmlessEncoded = slices.Concat(harmless, mask.Allow(map[string]string{"*.**": "#"}))

// hide masks documents of a configuration or a patch in place, and returns what it hid.
func hide(rules mask.Rules, docs []*yaml.Node) []mask.Field {
	var out []mask.Field
	for _, d := range docs {
		out = append(out, rules.Node(cmp.Or(mask.Lookup(d, "kind"), mainKind), d)...)
	}
	return out
}

// SecretsIn returns the values that are hidden in configurations or patches, as far as they are YAML.
func SecretsIn(texts ...[]byte) mask.Secrets { return hiddenBy(harmless, texts) }

func hiddenBy(rules mask.Rules, texts [][]byte) mask.Secrets {
	var found mask.Secrets
	for _, text := range texts {
		docs, _ := patchDocuments(text)
		dropCopies(docs)
		found.Learn(hide(rules, docs))
	}
	return found
}

// patchDocuments reads a patch. Of one that is refused, it gives what comes before the mistake.
func patchDocuments(text []byte) ([]*yaml.Node, error) {
	docs, err := input.Documents(text)
	if err != nil {
		return mask.Documents(text)
	}
	for i, d := range docs {
		docs[i] = d.Content[0]
	}
	return docs, nil
}

// MaskedPatch is a patch without its comments, and with only harmless values.
func MaskedPatch(text []byte) ([]byte, error) {
	docs, err := patchDocuments(text)
	if err != nil {
		return nil, err
	}
	hide(harmless, docs)
	return mask.Encode(docs)
}
