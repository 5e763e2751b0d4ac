package config

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/config"
	documents "github.com/siderolabs/talos/pkg/machinery/config/config"
	"github.com/siderolabs/talos/pkg/machinery/config/generate/secrets"
	"github.com/siderolabs/talos/pkg/machinery/config/types/block"
	"github.com/siderolabs/talos/pkg/machinery/config/types/network"
	"github.com/siderolabs/talos/pkg/machinery/config/types/v1alpha1"
	"github.com/siderolabs/talos/pkg/machinery/constants"
	"go.yaml.in/yaml/v4"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/vault"
)

// rules is what must hold of a node's configuration whatever patches say.
type rules struct {
	renderer *Renderer
	node     estate.Node
	address  netip.Addr
	sans     []string
	endpoint string
	openings []documents.Document // bastide's own part of the firewall
}

// breach is a rule that does not hold.
type breach struct {
	path string // key path
	have string
	why  string
	do   string
	kind breachKind
}

// breachKind marks the breaches that the search for more mistakes in a patch treats in their own way.
type breachKind int

const (
	otherBreach breachKind = iota
	missingDHCP
	sharedDisk
	selectedVirtualAddress
	unknownField
)

func newBreach(path, have, why, do string) *breach {
	return &breach{path: path, have: have, why: why, do: do}
}

// ofKind marks the breach, and returns it.
func (b *breach) ofKind(kind breachKind) *breach {
	b.kind = kind
	return b
}

func (b *breach) Error() string { return b.path + " " + b.have }

// refuse names a breach as the patch has it: by its older key, or by its document.
func (r rules) refuse(b *breach, where string, docs []*yaml.Node) error {
	line, depth := lineOf(docs, b.path)
	place := newPlace(b.path)
	if place != "" && r.renderer.estate.Talos.Documents() && depth <= strings.Count(b.path, ".") {
		if there, _ := lineOf(docs, place); there > 0 || line == 0 {
			b.path, line = place, there
		}
	}
	return keyRefusal{b.refusal(at(where, line), r.node.Name), b.path, b.have, b.kind}
}

func (b *breach) refusal(where, node string) error {
	return outcome.Refuse(fmt.Sprintf("%s: %s %s on %s", where, b.path, b.have, node), b.why, b.do)
}

func (r *Renderer) rules(n estate.Node, a Addresses) rules {
	return r.rulesWith(r.firewall(n, a), n, a)
}

// rulesWith returns the rules of a node, with the firewall that its pool has.
func (r *Renderer) rulesWith(openings []documents.Document, n estate.Node, a Addresses) rules {
	address := a.Nodes[n.Name]
	return rules{renderer: r, node: n, address: address, sans: r.sans(n.Role, a, address), endpoint: a.Endpoint(),
		openings: openings}
}

// check finds the first rule that a configuration breaks. Rules know the older form.
func (r rules) check(d draft) *breach {
	b := r.first(d.older)
	if b == nil && d.older.newer {
		b = r.whole(d)
	}
	if b == nil {
		b = r.programs(d.older.RawV1Alpha1())
	}
	return b
}

func (r rules) first(p config.Provider) *breach {
	c := p.RawV1Alpha1()
	if c == nil || c.MachineConfig == nil || c.ClusterConfig == nil || c.MachineConfig.MachineKubelet == nil || c.MachineConfig.MachineInstall == nil {
		return newBreach("machine", "is deleted", "a node needs it", "delete single keys instead")
	}
	for _, rule := range []func(config.Provider, *v1alpha1.Config) *breach{
		r.identity, r.names, r.networks, r.virtual, r.routes, r.discovery, r.install, r.roleOnly, r.certificates,
		r.volumes, r.claims, r.room, r.links, r.arguments, r.firewall, r.cilium,
	} {
		if b := rule(p, c); b != nil {
			return b
		}
	}
	return nil
}

// identity: role, endpoint, name and secrets are the file's and the bundle's.
func (r rules) identity(p config.Provider, c *v1alpha1.Config) *breach {
	controlPlane := r.node.Role == estate.RoleControlPlane
	fromFile := "the environment file and the secrets bundle decide it"
	switch {
	case p.Machine().Type().IsControlPlane() != controlPlane:
		return newBreach("machine.type", "is "+p.Machine().Type().String(), fromFile, "remove it")
	case c.ClusterConfig.ControlPlane == nil || c.ClusterConfig.ControlPlane.Endpoint == nil || c.ClusterConfig.ControlPlane.Endpoint.String() != r.endpoint:
		return newBreach("cluster.controlPlane.endpoint", "is not "+r.endpoint,
			"nodes find the cluster through the private load balancer", "remove it")
	case c.ClusterConfig.ClusterName != r.renderer.estate.Name:
		return newBreach("cluster.clusterName", "is "+c.ClusterConfig.ClusterName, fromFile, "remove it")
	}
	if !controlPlane {
		return r.workerIdentity(c)
	}
	if c.ClusterConfig.EtcdConfig == nil || c.ClusterConfig.APIServerConfig == nil || c.MachineConfig.MachineCA == nil || c.ClusterConfig.ClusterCA == nil ||
		c.ClusterConfig.EtcdConfig.RootCA == nil || !strings.Contains(c.ClusterConfig.BootstrapToken, ".") {
		return newBreach("cluster", "lacks a part that a control plane node needs", fromFile, "delete single keys instead")
	}
	read, err := secrets.NewBundleFromConfig(secrets.NewClock(), p)
	if err != nil {
		return newBreach("cluster", "cannot be read", err.Error(), "correct it")
	}
	if d := vault.Differences(r.renderer.bundle, vault.FromMachine(read)); len(d) > 0 {
		return newBreach("cluster", "has another "+strings.Join(d, " and "),
			"secrets come from the bundle alone, or nodes could not join each other", "remove it")
	}
	b, own := r.renderer.bundle, c.ClusterConfig.ClusterAESCBCEncryptionSecret
	if b.Whole() && !slices.Contains([]string{"", b.DataKeys().AESCBC, b.OtherKeys().AESCBC}, own) {
		return newBreach("cluster.aescbcEncryptionSecret", "is not of the secrets bundle",
			"a rotation could neither replace that key nor keep it",
			fmt.Sprintf("write all Secrets again with `%s`, then remove it", WriteAgain("secrets")))
	}
	return nil
}

func (r rules) workerIdentity(c *v1alpha1.Config) *breach {
	m, b := r.renderer.bundle.Machine(), c.ClusterConfig
	if c.MachineConfig.MachineToken != m.TrustdInfo.Token || b.BootstrapToken != m.Secrets.BootstrapToken || b.ClusterSecret != m.Cluster.Secret ||
		c.MachineConfig.MachineCA == nil || string(c.MachineConfig.MachineCA.Crt) != string(m.Certs.OS.Crt) ||
		b.ClusterCA == nil || string(b.ClusterCA.Crt) != string(m.Certs.K8s.Crt) {
		return newBreach("machine", "has another token or certificate authority",
			"secrets come from the bundle alone, or the node could not join", "remove it")
	}
	return nil
}

// names: a node that changes its name joins as another node.
func (r rules) names(p config.Provider, c *v1alpha1.Config) *breach {
	why := "a node that changes its name joins Kubernetes and etcd as another one"
	if net := c.MachineConfig.MachineNetwork; net != nil && net.NetworkHostname != "" && net.NetworkHostname != r.node.Name {
		return newBreach("machine.network.hostname", "is "+net.NetworkHostname, why, "remove it")
	}
	if name := p.NetworkHostnameConfig(); name == nil || name.Hostname() != r.node.Name {
		return newBreach(network.HostnameKind+".hostname", "is not the node's name", why, "remove the document")
	}
	return nil
}

// install: the image must be the one that carries the extensions.
func (r rules) install(_ config.Provider, c *v1alpha1.Config) *breach {
	want := Installer(r.renderer.estate.Talos.Of(r.node))
	if have := c.MachineConfig.MachineInstall.InstallImage; have != want {
		return newBreach("machine.install.image", "is "+have,
			"the next upgrade would drop the system extensions or change the version",
			"remove it: "+want+" follows from talos.version, talos.kernelArgs and the extensions in the file")
	}
	return nil
}

// roleOnly: nothing for control planes only goes to a worker.
func (r rules) roleOnly(_ config.Provider, c *v1alpha1.Config) *breach {
	if r.node.Role == estate.RoleControlPlane {
		return nil
	}
	k := c.ClusterConfig
	for _, part := range []struct {
		path string
		set  bool
	}{
		{"cluster.apiServer", k.APIServerConfig != nil}, {"cluster.controllerManager", k.ControllerManagerConfig != nil},
		{"cluster.scheduler", k.SchedulerConfig != nil}, {"cluster.etcd", k.EtcdConfig != nil}, {"cluster.proxy", k.ProxyConfig != nil},
		{"cluster.coreDNS", k.CoreDNSConfig != nil}, {"cluster.aggregatorCA", k.ClusterAggregatorCA != nil},
		{"cluster.serviceAccount", k.ClusterServiceAccount != nil}, {"cluster.adminKubeconfig", k.AdminKubeconfigConfig != nil},
		{"cluster.secretboxEncryptionSecret", k.ClusterSecretboxEncryptionSecret != ""},
		{"cluster.aescbcEncryptionSecret", k.ClusterAESCBCEncryptionSecret != ""},
		{"cluster.inlineManifests", len(k.ClusterInlineManifests) > 0}, {"cluster.extraManifests", len(k.ExtraManifests) > 0},
		{"cluster.allowSchedulingOnControlPlanes", k.AllowSchedulingOnControlPlanes != nil},
		{"machine.controlPlane", c.MachineConfig.MachineControlPlane != nil},
	} {
		if part.set {
			return newBreach(part.path, "is set", "it is for control plane nodes only", "move it to talos.patches.controlPlane")
		}
	}
	return nil
}

// certificates: names may be added, never taken away.
func (r rules) certificates(_ config.Provider, c *v1alpha1.Config) *breach {
	why := "clients reach the node by it and would reject its certificate"
	for _, san := range r.sans {
		if !slices.Contains(c.MachineConfig.MachineCertSANs, san) {
			return newBreach("machine.certSANs", "lacks "+san, why, "add names instead of deleting them")
		}
		own := san == r.address.String() // Talos adds it there
		if r.node.Role == estate.RoleControlPlane && !own && !slices.Contains(c.ClusterConfig.APIServerConfig.ExtraCertSANs, san) {
			return newBreach("cluster.apiServer.certSANs", "lacks "+san, why, "add names instead of deleting them")
		}
	}
	return nil
}

// volumes: EPHEMERAL must be able to exist, and be where it is wanted. A patch
// to a volume's provisioning replaces all of it, so one that changes a size
// also drops the disk selector unless it repeats it.
func (r rules) volumes(p config.Provider, _ *v1alpha1.Config) *breach {
	for _, d := range p.Documents() {
		v, ok := d.(*block.VolumeConfigV1Alpha1)
		if !ok {
			continue
		}
		least, most := v.ProvisioningSpec.ProvisioningMinSize.Value(), v.ProvisioningSpec.ProvisioningMaxSize.Value()
		if v.MetaName == constants.EphemeralPartitionLabel {
			least = max(least, MinEphemeral)
			if b := r.ephemeralDisk(v); b != nil {
				return b
			}
		}
		if most != 0 && most < least {
			return newBreach("VolumeConfig.provisioning.maxSize",
				fmt.Sprintf("is below the least size of %s, %d MiB,", v.MetaName, least>>20), "the volume could never be made",
				"raise maxSize")
		}
	}
	return nil
}

func (r rules) ephemeralDisk(v *block.VolumeConfigV1Alpha1) *breach {
	text := ""
	if match := v.ProvisioningSpec.DiskSelectorSpec.Match; !match.IsZero() {
		raw, err := match.MarshalText()
		if err != nil {
			return newBreach("VolumeConfig.provisioning.diskSelector", "cannot be read", err.Error(), "correct it")
		}
		text = string(raw)
	}
	path, again := "VolumeConfig.provisioning.diskSelector", "a patch to provisioning replaces all of it: repeat the selector that `bastide render machines` shows"
	switch {
	case strings.Contains(text, "dev_path"):
		return newBreach(path, "names a device path", "paths change with the order in which disks appear", again)
	case r.node.Ephemeral == nil && text != "" && text != "system_disk":
		return newBreach(path, "is not system_disk", "the node has no other disk",
			"ask for a second volume with ephemeral: in the environment file")
	case r.node.Ephemeral != nil && !strings.Contains(text, "!system_disk"):
		return newBreach(path, "does not select the second volume", "EPHEMERAL would go to the system disk", again)
	}
	return nil
}

// arguments: flags that would keep a component from starting, or open it.
func (r rules) arguments(_ config.Provider, c *v1alpha1.Config) *breach {
	if r.node.Role != estate.RoleControlPlane {
		return nil
	}
	for flag, value := range c.ClusterConfig.APIServerConfig.ExtraArgsConfig.ToMap() {
		if flag != "advertise-address" {
			continue
		}
		if i := slices.IndexFunc(value, nowhere); i >= 0 {
			return newBreach("cluster.apiServer.extraArgs.advertise-address", "is "+value[i],
				"other components would be told to reach the API server at no address", "remove it")
		}
	}
	etcd := c.ClusterConfig.EtcdConfig.EtcdExtraArgs.ToMap()
	for _, flag := range slices.Sorted(maps.Keys(etcd)) {
		path := "cluster.etcd.extraArgs." + flag
		switch {
		case r.owned(flag):
			return newBreach(path, "is set", "Talos sets it and etcd would not start", "remove it")
		case !r.known(flag):
			return newBreach(path, "is not a flag of etcd", "etcd would not start", "correct its name")
		}
	}
	return nil
}

// nowhere says whether a text is the address that stands for all and none.
func nowhere(text string) bool {
	a, err := netip.ParseAddr(text)
	return err == nil && a.IsUnspecified()
}

// warn names what is allowed but probably not meant.
func (r rules) warn(p view) []string {
	out := unbounded(p)
	switch prism := p.K8sKubePrismConfig(); {
	case prism == nil:
		out = append(out,
			"machine.features.kubePrism is off: controllers on workers look for the Kubernetes API at localhost, and nothing would listen there")
	case prism.Port() != KubePrismPort:
		out = append(out, fmt.Sprintf("machine.features.kubePrism.port is %d: change everything that uses localhost:%d too",
			prism.Port(), KubePrismPort))
	}
	if r.node.Role == estate.RoleControlPlane && p.Cluster().SecretboxEncryptionSecret() == "" {
		out = append(out, "the secrets bundle has no secretbox key: Kubernetes Secrets are encrypted with the older AES-CBC")
	}
	if name := plugIn(p); name != constants.FlannelCNI && !r.renderer.estate.Addons.Cilium.On() && !hasUsersRule(p) {
		out = append(out, "cluster.network.cni is "+name+": the nodes' firewall has flannel's port open alone; open what the other one needs "+
			"with a NetworkRuleConfig, such as 8472/udp and 4240/tcp for Cilium")
	}
	if _, tag, _ := strings.Cut(p.K8sKubeletConfig().Image(), ":"); tag != "v"+r.renderer.estate.Kubernetes.Version {
		out = append(out, "machine.kubelet.image is not of kubernetes.version "+r.renderer.estate.Kubernetes.Version)
	}
	return out
}
