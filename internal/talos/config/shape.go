package config

import (
	"fmt"
	"maps"

	"github.com/siderolabs/talos/pkg/machinery/cel"
	"github.com/siderolabs/talos/pkg/machinery/cel/celenv"
	"github.com/siderolabs/talos/pkg/machinery/config"
	documents "github.com/siderolabs/talos/pkg/machinery/config/config"
	"github.com/siderolabs/talos/pkg/machinery/config/types/block"
	"github.com/siderolabs/talos/pkg/machinery/config/types/meta"
	"github.com/siderolabs/talos/pkg/machinery/config/types/network"
	"github.com/siderolabs/talos/pkg/machinery/config/types/v1alpha1"
	"github.com/siderolabs/talos/pkg/machinery/constants"
	"github.com/siderolabs/talos/pkg/machinery/role"

	"bastide/internal/estate"
	"bastide/internal/estate/cilium"
)

// KubePrismPort is the port of each node's own balancer of the Kubernetes API, on localhost.
const KubePrismPort = constants.DefaultKubePrismPort

const hostnameKind = network.HostnameKind

// MinEphemeral is the least size of EPHEMERAL, in bytes. Talos's health check wants 6 GiB of
// disk, which leaves almost 4 GiB.
const MinEphemeral = 3932 << 20

// shape adapts the generated documents to the estate.
func (r *Renderer) shape(docs []documents.Document, contract *config.VersionContract, n estate.Node,
	a Addresses) ([]documents.Document, error) {
	if contract.MultidocKubernetesConfigSupported() {
		docs = r.shapeDocuments(docs, n)
	} else if c, ok := docs[0].(*v1alpha1.Config); ok {
		r.shapeMachine(c.MachineConfig, n)
		r.shapeCluster(c.ClusterConfig, n)
	}
	if c, ok := docs[0].(*v1alpha1.Config); ok && n.Metal != nil {
		if err := installDisk(c.MachineConfig, n.Metal.Disk.MinSize); err != nil {
			return nil, err
		}
	}
	hostname := network.NewHostnameConfigV1Alpha1()
	hostname.ConfigHostname = n.Name
	volume, err := ephemeral(n)
	if err != nil {
		return nil, err
	}
	docs = append(append(docs, hostname, volume), r.hosts(a)...)
	if r.estate.Encrypts(n) {
		docs = append(docs, encrypt(volume))
	}
	local, err := r.localVolumes(n)
	if err != nil {
		return nil, err
	}
	docs = append(docs, local...)
	return append(docs, r.firewall(n, a)...), nil
}

// hosts let the nodes of a public estate find the API by its name without DNS.
func (r *Renderer) hosts(a Addresses) []documents.Document {
	if a.Name == "" {
		return nil
	}
	var docs []documents.Document
	for _, address := range r.controlPlane(a) {
		host := network.NewStaticHostConfigV1Alpha1(address.String())
		host.Hostnames = []string{a.Name}
		docs = append(docs, host)
	}
	return docs
}

func (r *Renderer) shapeMachine(m *v1alpha1.MachineConfig, n estate.Node) {
	m.MachineKubelet.KubeletNodeIP = &v1alpha1.KubeletNodeIPConfig{KubeletNodeIPValidSubnets: []string{r.estate.NodeRange().String()}}
	m.MachineKubelet.KubeletExtraArgs = r.kubeletArgs()
	m.MachineKubelet.KubeletExtraConfig = r.kubeletConfig(n)
	r.mark(n, &m.MachineNodeLabels, &m.MachineNodeTaints)
	if r.runsGVisor(n) {
		m.MachineSysctls = gvisorNeeds
	}
	if roles := podRoles(r.estate); roles != nil && n.Role == estate.RoleControlPlane {
		yes := true
		m.MachineFeatures.KubernetesTalosAPIAccessConfig = &v1alpha1.KubernetesTalosAPIAccessConfig{AccessEnabled: &yes,
			AccessAllowedRoles: roles, AccessAllowedKubernetesNamespaces: backupNamespaces}
	}
}

// podRoles are what the add-ons backup and maintain may do with Talos's API.
func podRoles(e *estate.Estate) (roles []string) {
	if e.Backup != nil {
		roles = append(roles, string(role.EtcdBackup))
	}
	if e.Maintenance.InCluster {
		roles = append(roles, string(role.Operator))
	}
	return roles
}

// backupNamespaces is where they run.
var backupNamespaces = []string{"kube-system"}

// gvisorNeeds allows user namespaces, which Talos switches off.
var gvisorNeeds = map[string]string{"user.max_user_namespaces": "11255"}

func (r *Renderer) runsGVisor(n estate.Node) bool {
	return r.estate.Addons.Sandbox.On() && r.estate.Has(n.Pool, estate.GVisorExtension)
}

// mark adds a node's labels and taints to those that Talos sets.
func (r *Renderer) mark(n estate.Node, labels, taints *map[string]string) {
	for _, set := range []*map[string]string{labels, taints} {
		if *set == nil {
			*set = map[string]string{}
		}
	}
	if r.estate.ControlPlane.Workloads {
		delete(*labels, constants.LabelExcludeFromExternalLB)
	}
	maps.Copy(*labels, n.Labels)
	if n.Metal != nil {
		(*labels)[cilium.PoolLabel] = n.Pool
	}
	for _, t := range n.Taints {
		(*taints)[t.Key] = Taint(t)
	}
}

// Taint is Talos's form: value:effect, or the effect alone.
func Taint(t estate.Taint) string {
	if t.Value == "" {
		return t.Effect
	}
	return t.Value + ":" + t.Effect
}

func (r *Renderer) shapeCluster(c *v1alpha1.ClusterConfig, n estate.Node) {
	off := true
	c.ClusterDiscoveryConfig.DiscoveryRegistries.RegistryService.RegistryDisabled = &off
	c.ClusterDiscoveryConfig.DiscoveryRegistries.RegistryKubernetes.RegistryDisabled = &off
	r.shapeCloud(c)
	if n.Role != estate.RoleControlPlane {
		return
	}
	scheduling := r.estate.ControlPlane.Workloads
	c.AllowSchedulingOnControlPlanes = &scheduling
	if r.estate.Addons.Cilium.On() {
		c.ClusterNetwork.CNI = &v1alpha1.CNIConfig{CNIName: constants.NoneCNI}
		if r.replacesProxy() {
			c.ProxyConfig = &v1alpha1.ProxyConfig{Disabled: &off}
		}
	}
	k := r.estate.Kubernetes
	c.APIServerConfig.ExtraArgsConfig = args(k.APIServer.ExtraArgs)
	if k.OIDC != nil {
		for flag, value := range oidcFlags(k.OIDC) {
			c.APIServerConfig.ExtraArgsConfig[flag] = meta.NewArgValue(value, nil)
		}
	}
	if len(r.files.auditPolicy) > 0 {
		c.APIServerConfig.AuditPolicyConfig = meta.Unstructured{Object: r.files.auditPolicy}
	}
	for _, plugin := range r.files.admission {
		setAdmission(c.APIServerConfig, plugin)
	}
	r.shapeEtcd(c.EtcdConfig)
	// A bundle from before Talos 1.3 has the older kind of key, which etcd's data needs.
	if old := r.bundle.Machine().Secrets.AESCBCEncryptionSecret; old != "" {
		c.ClusterAESCBCEncryptionSecret = old
	}
}

// kubeletArgs are the kubelet's flags from the file, which win, and from profiles.
func (r *Renderer) kubeletArgs() meta.Args {
	out := args(r.estate.Kubernetes.Kubelet.ExtraArgs)
	const signed = "rotate-server-certificates"
	if _, own := out[signed]; r.estate.Addons.KubeletCertificates.On() && !own {
		out[signed] = meta.NewArgValue("true", nil)
	}
	return out
}

// shapeCloud leaves addresses and zones of Nodes to the cloud controller.
func (r *Renderer) shapeCloud(c *v1alpha1.ClusterConfig) {
	if on := r.estate.Addons.CloudController.On(); on {
		c.ExternalCloudProviderConfig = &v1alpha1.ExternalCloudProviderConfig{ExternalEnabled: &on}
	}
}

// replacesProxy says whether Cilium does the work of kube-proxy.
func (r *Renderer) replacesProxy() bool {
	return r.estate.Addons.Cilium.On() && cilium.On(r.estate, "kubeProxyReplacement")
}

func (r *Renderer) shapeEtcd(c *v1alpha1.EtcdConfig) {
	if c == nil {
		return
	}
	k := r.estate.Kubernetes.Etcd
	c.EtcdAdvertisedSubnets = []string{r.estate.NodeRange().String()}
	c.EtcdExtraArgs = args(k.ExtraArgs)
	if k.Quota > 0 {
		c.EtcdExtraArgs["quota-backend-bytes"] = meta.NewArgValue(fmt.Sprint(int64(k.Quota)), nil)
	}
}

// setAdmission adds the configuration of a plug-in, or replaces Talos's own (PodSecurity).
func setAdmission(c *v1alpha1.APIServerConfig, plugin admissionPlugin) {
	entry := &v1alpha1.AdmissionPluginConfig{PluginName: plugin.name, PluginConfiguration: meta.Unstructured{Object: plugin.configuration}}
	for i, existing := range c.AdmissionControlConfig {
		if existing.PluginName == plugin.name {
			c.AdmissionControlConfig[i] = entry
			return
		}
	}
	c.AdmissionControlConfig = append(c.AdmissionControlConfig, entry)
}

func args(from map[string]string) meta.Args {
	out := meta.Args{}
	for k, v := range from {
		out[k] = meta.NewArgValue(v, nil)
	}
	return out
}

// ephemeral places EPHEMERAL. It finds a second volume by its size, and never by its device path,
// which can change. Scaleway attaches a CD-ROM to Instances without a public address.
func ephemeral(n estate.Node) (*block.VolumeConfigV1Alpha1, error) {
	match, least := "system_disk", uint64(MinEphemeral)
	if n.Ephemeral != nil {
		var bound uint64
		match, bound = secondVolume(uint64(n.Ephemeral.Size))
		least = max(least, bound*8/10*1e9)
	}
	expression, err := cel.ParseBooleanExpression(match, celenv.DiskLocator())
	if err != nil {
		return nil, fmt.Errorf("disk selector %q: %w", match, err)
	}
	grow := true
	v := block.NewVolumeConfigV1Alpha1()
	v.MetaName = constants.EphemeralPartitionLabel
	v.ProvisioningSpec.DiskSelectorSpec.Match = expression
	v.ProvisioningSpec.ProvisioningGrow = &grow
	if err := v.ProvisioningSpec.ProvisioningMinSize.UnmarshalText([]byte(fmt.Sprintf("%dMiB", least>>20))); err != nil {
		return nil, err
	}
	return v, nil
}
