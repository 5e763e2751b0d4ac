package node

import (
	"fmt"
	"net/netip"
	"strings"
	"time"

	"github.com/siderolabs/talos/pkg/machinery/constants"
	talosowned "github.com/siderolabs/talos/pkg/machinery/kubelet"
	"github.com/siderolabs/talos/pkg/machinery/resources/cluster"
	"github.com/siderolabs/talos/pkg/machinery/resources/config"
	"github.com/siderolabs/talos/pkg/machinery/resources/etcd"
	"github.com/siderolabs/talos/pkg/machinery/resources/k8s"
	"github.com/siderolabs/talos/pkg/machinery/resources/network"
	"github.com/siderolabs/talos/pkg/machinery/resources/runtime"
	timeres "github.com/siderolabs/talos/pkg/machinery/resources/time"
	kuberuntime "k8s.io/apimachinery/pkg/runtime"
	kubeletconfig "k8s.io/kubelet/config/v1beta1"

	"bastide/internal/sim/hardware"
)

// publishHardware publishes everything that does not depend on a network.
func (n *node) publishHardware() {
	v := runtime.NewVersion()
	v.TypedSpec().Name, v.TypedSpec().Version = "Talos", n.version()
	n.put(v)
	n.publishDisks()
	n.publishMachine()
	n.publishUserMeta()
	sec := runtime.NewSecurityStateSpec(runtime.NamespaceName)
	sec.TypedSpec().BootedWithUKI = true
	n.put(sec)
	boot := n.disks.system().running
	for _, layer := range (hardware.TalosImage{Version: n.version(), Schematic: boot.Schematic, Extensions: boot.Extensions, Text: boot.Text}).Layers() {
		r := runtime.NewExtensionStatus(runtime.NamespaceName, strings.TrimSuffix(layer.Image, ".sqsh"))
		*r.TypedSpec() = *layer
		n.put(r)
	}
	n.publishCmdline(boot)
	n.publishPlatform(boot.platform())
	n.publishTime()
	n.put(k8s.NewEndpoint(k8s.ControlPlaneNamespaceName, k8s.ControlPlaneDiscoveredEndpointsID)) // nobody is discovered
	n.put(config.NewMachineType())                                                               // there is one before there is a configuration: the unknown one
}

// publishCmdline publishes the kernel's arguments: the platform and the schematic's.
func (n *node) publishCmdline(boot *installed) {
	r := runtime.NewKernelCmdline()
	r.TypedSpec().Cmdline = strings.Join(boot.cmdline(), " ")
	n.put(r)
}

// publishPlatform publishes the metadata service's answer. Only Talos for Scaleway asks
// it.
func (n *node) publishPlatform(platform string) {
	p := runtime.NewPlatformMetadataSpec(runtime.NamespaceName, runtime.PlatformMetadataID)
	active := network.NewPlatformConfig(network.NamespaceName, network.PlatformConfigActiveID)
	s := p.TypedSpec()
	active.TypedSpec().Metadata, active.TypedSpec().ExternalIPs = s, n.hw.PublicIPs
	defer func() { n.put(p); n.put(active) }()
	if s.Platform = platform; platform != "scaleway" || len(n.hw.PublicIPs) == 0 {
		return
	}
	s.Hostname, s.Zone, s.InstanceType, s.InstanceID = n.hw.Hostname, n.hw.Zone, n.hw.CommercialType, n.hw.ServerID
	if i := strings.LastIndexByte(n.hw.Zone, '-'); i > 0 {
		s.Region = n.hw.Zone[:i]
	}
	s.ProviderID = "scaleway://instance/" + n.hw.Zone + "/" + n.hw.ServerID
}

func (n *node) publishTime() {
	n.mu.Lock()
	synced := n.timeSynced
	n.mu.Unlock()
	t := timeres.NewStatus()
	t.TypedSpec().Synced = synced
	t.TypedSpec().SyncDisabled = !netClient{n}.syncsTime()
	n.put(t)
}

// publishConfigured publishes what follows from the configuration.
func (n *node) publishConfigured() {
	cfg := n.config()
	n.publishHostname()
	n.publishServers()
	n.publishTime()
	if dns := cfg.NetworkHostDNSConfig(); dns != nil && dns.HostDNSEnabled() && dns.ForwardKubeDNSToHost() {
		n.publishAddress("lo", 1, netip.PrefixFrom(netip.MustParseAddr(constants.HostDNSAddress), 32))
	}
	n.publishFilters()
	n.publishNodeAddresses(k8s.NodeAddressFilterNoK8s, k8s.NodeAddressFilterOnlyK8s)
	n.publishPartition("STATE", "5", stateSize, true)
	nn := k8s.NewNodename(k8s.NamespaceName, k8s.NodenameID)
	nn.TypedSpec().Nodename, nn.TypedSpec().SkipNodeRegistration = n.hostname(), cfg.K8sNodeConfig().SkipNodeRegistration()
	n.put(nn)
	info := cluster.NewInfo()
	info.TypedSpec().ClusterID, info.TypedSpec().ClusterName = cfg.DiscoveryIdentityConfig().ClusterID(), cfg.K8sClusterConfig().ClusterName()
	n.put(info)
	if id, err := n.disks.system().identity(); err == nil {
		own := cluster.NewIdentity(cluster.NamespaceName, cluster.LocalIdentity)
		own.TypedSpec().NodeID = id
		n.put(own)
	}
	disc := cluster.NewConfig(config.NamespaceName, cluster.ConfigID)
	disc.TypedSpec().DiscoveryEnabled = cfg.Cluster().Discovery().Enabled()
	n.put(disc)
	n.publishKubelet()
	n.publishRoots()
	n.mu.Lock()
	a := n.listeners
	n.mu.Unlock()
	if a != nil && a.cert != nil {
		if n.isControlPlane() {
			a.cert.renew()
		} else {
			n.askForCertificate(a.cert)
		}
	}
	if n.isControlPlane() {
		n.trusted.renew()
		n.publishManifestsConfig()
		if n.criUp {
			n.publishEtcd()
		}
	}
}

func (n *node) publishKubelet() {
	cfg := n.config()
	m := cfg.K8sKubeletConfig()
	ip := n.nodeIP()
	if !ip.IsValid() {
		return
	}
	addr := k8s.NewNodeIP(k8s.NamespaceName, k8s.KubeletID)
	addr.TypedSpec().Addresses = []netip.Addr{ip}
	n.put(addr)
	set := newArgs(map[string]string{
		"config": "/etc/kubernetes/kubelet.yaml", "cert-dir": "/var/lib/kubelet/pki", "hostname-override": n.hostname(),
		"bootstrap-kubeconfig": "/etc/kubernetes/bootstrap-kubeconfig", "kubeconfig": "/etc/kubernetes/kubeconfig-kubelet", "node-ip": ip.String(),
	}).deny("bootstrap-kubeconfig", "kubeconfig", "container-runtime", "container-runtime-endpoint", "config", "cert-dir")
	if cfg.Cluster().ExternalCloudProvider().Enabled() {
		set.values["cloud-provider"] = []string{"external"}
	}
	if err := set.merge(m.ExtraArgs()); err != nil {
		n.console.printf("error merging arguments: %v", err)
		return
	}
	asked := k8s.NewKubeletConfig(k8s.NamespaceName, k8s.KubeletID)
	asked.TypedSpec().Image, asked.TypedSpec().ExtraConfig = m.Image(), m.ExtraConfig()
	n.put(asked)
	if err := readable(m.ExtraConfig()); err != nil { // the kubelet runs on as it was started
		n.logOf("controller-runtime").add(fmt.Sprintf(`controller failed {"controller": "k8s.KubeletSpecController", "error": "error creating kubelet configuration: %v"}`, err))
		return
	}
	r := k8s.NewKubeletSpec(k8s.NamespaceName, k8s.KubeletID)
	s := r.TypedSpec()
	s.Image, s.Args, s.ExpectedNodename, s.ExtraMounts = m.Image(), set.flags(), n.hostname(), m.ExtraMounts()
	s.Config = map[string]any{
		"apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration", "clusterDomain": n.ranges().DNSDomain(),
		"containerRuntimeEndpoint": "unix:///run/containerd/containerd.sock", "rotateCertificates": true, "protectKernelDefaults": true,
		"seccompDefault": m.DefaultRuntimeSeccompProfileEnabled(),
	}
	var first []any
	for _, t := range n.firstTaints() {
		first = append(first, map[string]any{"key": t.Key, "value": t.Value, "effect": string(t.Effect)})
	}
	if len(first) > 0 {
		s.Config["registerWithTaints"] = first
	}
	for k, v := range m.ExtraConfig() {
		s.Config[k] = v
	}
	n.put(r)
}

// readable checks additions to the kubelet's configuration as Talos does.
func readable(extra map[string]any) error {
	for _, field := range talosowned.ProtectedConfigurationFields {
		if _, set := extra[field]; set {
			return fmt.Errorf("field %q can't be overridden", field)
		}
	}
	if err := kuberuntime.DefaultUnstructuredConverter.FromUnstructuredWithValidation(extra, &kubeletconfig.KubeletConfiguration{}, true); err != nil {
		return fmt.Errorf("error unmarshalling extra kubelet configuration: %w", err)
	}
	return nil
}

func (n *node) publishManifestsConfig() {
	cfg := n.config()
	r := k8s.NewBootstrapManifestsConfig()
	s := r.TypedSpec()
	net, proxy, dns := n.ranges(), cfg.K8sProxyConfig(), cfg.K8sCoreDNSConfig()
	s.Server, s.ClusterDomain, s.PodCIDRs = n.inClusterServer(), net.DNSDomain(), texts(net.PodCIDRs())
	s.ProxyEnabled, s.ProxyImage = proxy.Enabled(), proxy.Image()
	s.CoreDNSEnabled, s.CoreDNSImage = dns.Enabled(), dns.Image()
	s.DNSServiceIP, s.CNIName = k8s.DNSServiceAddrs(net.ServiceCIDRs())[0].String(), constants.NoneCNI
	if cfg.K8sFlannelCNIConfig() != nil {
		s.FlannelEnabled, s.CNIName = true, constants.FlannelCNI
	}
	n.put(r)
}

func (n *node) publishEtcd() {
	r := etcd.NewSpec(etcd.NamespaceName, etcd.SpecID)
	s := r.TypedSpec()
	s.Name, s.AdvertisedAddresses, s.Image = n.hostname(), n.etcdAddresses(), n.config().Cluster().Etcd().Image()
	s.ListenPeerAddresses, s.ListenClientAddresses = []netip.Addr{netip.IPv4Unspecified()}, []netip.Addr{netip.IPv4Unspecified()}
	n.put(r)
	n.spawn(func() {
		for {
			if id, err := n.askMemberID(n.ctx); err == nil {
				m := etcd.NewMember(etcd.NamespaceName, etcd.LocalMemberID)
				m.TypedSpec().MemberID = etcd.FormatMemberID(id)
				n.put(m)
				n.etcd.membership.change(func(s *membershipStatus) { s.MemberID = etcd.FormatMemberID(id) })
				return
			}
			if n.etcd.empty() || n.pause(n.ctx, 5*time.Second) != nil {
				return
			}
		}
	})
}
