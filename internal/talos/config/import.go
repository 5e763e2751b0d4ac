package config

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/estate/cilium"
	"bastide/internal/outcome"
	"bastide/internal/vault"

	"github.com/siderolabs/talos/pkg/machinery/config"
	documents "github.com/siderolabs/talos/pkg/machinery/config/config"
	"github.com/siderolabs/talos/pkg/machinery/config/configloader"
	"github.com/siderolabs/talos/pkg/machinery/config/generate/secrets"
	"github.com/siderolabs/talos/pkg/machinery/config/types/block"
	"github.com/siderolabs/talos/pkg/machinery/config/types/network"
	"github.com/siderolabs/talos/pkg/machinery/constants"
	"github.com/siderolabs/talos/pkg/machinery/nethelpers"
)

// takeover compares a configuration that bastide did not write with the one that up would send.
type takeover struct {
	*Renderer
	node       estate.Node
	have, want view
}

// Importable refuses a node that would lose its cluster, its data or its network with the configuration that was
// rendered last. text is the one that it has.
func (r *Renderer) Importable(n estate.Node, text []byte) error {
	have, err := configloader.NewFromBytes(text)
	if err != nil {
		return fmt.Errorf("read the configuration of %s: %w", n.Name, err)
	}
	rendered, _ := r.Last(n.Name)
	want, _, err := rendered.keepCreated(rendered.provider, have) // also for a frozen node: it gets this one later
	if err != nil {
		return err
	}
	t := takeover{Renderer: r, node: n}
	if t.have, err = older(have); err != nil {
		return err
	}
	if t.want, err = older(want); err != nil {
		return err
	}
	for _, check := range []func() (why, do string){t.cluster, t.secrets, t.disks, t.programs} {
		if why, do := check(); why != "" {
			return outcome.Refuse("the file does not describe the node "+n.Name, why, do)
		}
	}
	return nil
}

func (t takeover) cluster() (why, do string) {
	endpoint := func(v view) string { return v.RawV1Alpha1().ClusterConfig.ControlPlane.Endpoint.String() }
	_, version, _ := strings.Cut(t.have.K8sKubeletConfig().Image(), ":v")
	switch {
	case t.have.Machine().Type().IsControlPlane() != (t.node.Role == estate.RoleControlPlane):
		return "its type is " + t.have.Machine().Type().String(), "move its name out of " + t.node.Section()
	case endpoint(t.have) != endpoint(t.want):
		return fmt.Sprintf("its cluster endpoint is %s, and another one makes all tokens of service accounts invalid", endpoint(t.have)),
			"bastide uses the load balancer's address: move the cluster to " + endpoint(t.want) + " first"
	case t.have.K8sKubeletConfig().Image() != t.want.K8sKubeletConfig().Image():
		return "its kubelet is " + t.have.K8sKubeletConfig().Image(), "write `version: " + version + "` under kubernetes; another image needs a patch"
	}
	return "", ""
}

// secrets compares all of them. That the node answers proves only Talos's own certificate authority.
func (t takeover) secrets() (why, do string) {
	if t.node.Role != estate.RoleControlPlane {
		return "", ""
	}
	do = "take the secrets from this node with talosctl gen secrets --from-controlplane-config, move secrets.age away, and run bastide secrets import"
	read, err := secrets.NewBundleFromConfig(secrets.NewClock(), t.have)
	if err != nil {
		return "its secrets cannot be read", do
	}
	differ := vault.Differences(t.bundle, vault.FromMachine(read))
	if read.Secrets.AESCBCEncryptionSecret != t.bundle.Machine().Secrets.AESCBCEncryptionSecret {
		differ = append(differ, "AES-CBC key")
	}
	if len(differ) > 0 {
		return "the secrets bundle has another " + strings.Join(differ, " and "), do
	}
	return "", ""
}

const copyIt = "copy that part of its configuration into a file of talos.patches"

func (t takeover) disks() (why, do string) {
	for _, name := range encryptable {
		if !reflect.DeepEqual(encryptionOf(t.have, name), encryptionOf(t.want, name)) {
			return name + " is encrypted in another way than bastide does it, and might not open again",
				"write `diskEncryption: false` under talos: the node then keeps its own settings"
		}
	}
	v, _ := t.have.Volumes().ByName(constants.EphemeralPartitionLabel)
	if selector, set := v.Provisioning().DiskSelector().Get(); t.node.Ephemeral != nil && (!set || selector.String() == "system_disk") {
		return "EPHEMERAL is not on its second volume, and bastide would delete that volume with the node", "move its data to a PersistentVolume, and detach it"
	}
	for _, d := range t.have.Documents() {
		kept := slices.ContainsFunc(t.want.Documents(), func(w documents.Document) bool { return documentName(w) == documentName(d) })
		if !kept && d.Kind() != block.VolumeConfigKind && strings.HasSuffix(d.Kind(), block.VolumeConfigKind) {
			return "it would lose " + documentName(d), copyIt
		}
	}
	return "", ""
}

func encryptionOf(p config.Provider, volume string) documents.EncryptionConfig {
	v, _ := p.Volumes().ByName(volume)
	if e := v.Encryption(); e != nil {
		return e
	}
	return p.Machine().SystemDiskEncryption().Get(volume)
}

// programs checks what the cluster's own network plug-in and cloud controller need of a node.
func (t takeover) programs() (why, do string) {
	external := func(v view) bool { return v.Cluster().ExternalCloudProvider().Enabled() }
	noProxy := func(v view) bool {
		proxy := v.RawV1Alpha1().ClusterConfig.ProxyConfig
		return proxy != nil && *cmp.Or(proxy.Disabled, new(false))
	}
	switch {
	case external(t.have) && !external(t.want):
		return "it has cluster.externalCloudProvider, and would lose it", copyIt
	case t.node.Role != estate.RoleControlPlane:
	case plugIn(t.have) != plugIn(t.want):
		return fmt.Sprintf("its network plug-in is %s, and the file's is %s", plugInText(t.have), plugInText(t.want)), copyIt
	case noProxy(t.have) && !noProxy(t.want):
		return "kube-proxy is off, and Talos would start it", copyIt
	case plugIn(t.have) != constants.FlannelCNI && !t.estate.Addons.Cilium.On() && slices.ContainsFunc(t.nodes, t.closed):
		return "bastide's firewall would block its network plug-in",
			"open its ports with a NetworkRuleConfig in talos.patches.all, such as 8472/udp and 4240/tcp for Cilium"
	}
	return "", ""
}

// closed says that a node's firewall has only bastide's own rules.
func (t takeover) closed(n estate.Node) bool {
	rendered, _ := t.Last(n.Name)
	return !hasUsersRule(rendered.provider)
}

func hasUsersRule(p config.Provider) bool {
	return slices.ContainsFunc(p.Documents(), func(d documents.Document) bool {
		return d.Kind() == network.RuleConfigKind && !isOwnRule(d)
	})
}

// RefuseBlockedTunnel refuses a firewall that lacks a port of the Cilium with these settings.
func (r *Renderer) RefuseBlockedTunnel(settings map[string]string) error {
	for _, port := range cilium.TunnelPorts(settings) {
		if node := r.nodeThatBlocksUDP(port); node != "" {
			return outcome.Refuse(fmt.Sprintf("bastide's firewall on %s would block Cilium's port %d/udp", node, port),
				"pods on different nodes would not reach each other", "open it with a NetworkRuleConfig in talos.patches.all")
		}
	}
	return nil
}

// nodeThatBlocksUDP names a node whose last rendered firewall has no rule for a port. It is empty if there is none.
func (r *Renderer) nodeThatBlocksUDP(port uint16) string {
	opens := func(rule documents.NetworkRule) bool {
		return rule.Protocol() == nethelpers.ProtocolUDP &&
			slices.ContainsFunc(rule.PortRanges(), func(p [2]uint16) bool { return p[0] <= port && port <= p[1] })
	}
	for _, n := range r.nodes {
		rendered, is := r.Last(n.Name)
		if !is {
			continue
		}
		firewall := rendered.provider.NetworkRules()
		if firewall.DefaultAction() == nethelpers.DefaultActionBlock && !slices.ContainsFunc(firewall.Rules(), opens) {
			return n.Name
		}
	}
	return ""
}
