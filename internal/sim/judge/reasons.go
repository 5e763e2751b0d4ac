package judge

// Accepted are the differences that stay.
var Accepted = []Reason{
	{"Real nodes run in containers: they have no disks, boot loader, kernel arguments, device manager or time " +
		"servers, and they do not get their addresses by DHCP.", []string{
		"*: Version", "*: Time", "*: Disks", "*: service auditd", "*: service dashboard", "*: service syslogd",
		"*: service udevd", "*: service cri",
		"*: resources Disks.*", "*: resources KernelCmdlines.*", "*: resources RouteStatuses.*", "*: resources ServicePIDs.*",
		"*: resources Services.*", "*: resources SystemDisks.*", "*: resources SystemInformations.*", "maintenance: resources Identities.*",
	}},
	{"The simulated nodes' etcd is newer than Talos's.", []string{"controlplane: EtcdStatus"}},
	{"The YAML library of this program is newer than Talos's and describes a syntax error differently.", []string{"*: dry run AUTO of half a document"}},
	{"Simulated nodes check the Kubernetes version as the newest Talos does.", []string{"*: dry run AUTO of a kubelet that is too old"}},
	{"Simulated nodes lack the resources that only Talos's own controllers read: certificates and keys, mounts, " +
		"volumes other than system and user volumes, kernel parameters, files of /etc, DNS, KubePrism, machine statistics, " +
		"and steps between the " +
		"configuration and its effect.", []string{
		"*: resources *.block.talos.dev", "*: resources *.secrets.talos.dev", "*: resources *.files.talos.dev",
		"*: resources *.cri.talos.dev", "*: resources *.perf.talos.dev",
		"*: resources KernelParam*", "*: resources DevicesStatuses.*", "*: resources Environments.*",
		"*: resources PCRStatuses.*", "*: resources EthernetStatuses.*",
		"*: resources HostDNSConfigs.*", "*: resources DNS*", "*: resources *Specs.net.talos.dev", "*: resources KubePrism*",
		"*: resources KubeSpanConfigs.*",
		"*: resources KubeletKubeconfigs.*", "*: resources KubeletLifecycles.*", "*: resources KubernetesAccessConfigs.*",
		"*: resources StaticPodServerStatuses.*",
		"*: resources NodeIPConfigs.*", "*: resources Node*Specs.k8s.talos.dev",
		"controlplane: resources *Configs.kubernetes.talos.dev", "controlplane: resources Manifest*",
		"controlplane: resources EtcdConfigs.*", "controlplane: resources PKIStatuses.*",
	}},
}
