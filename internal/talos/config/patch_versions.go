package config

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"bastide/internal/estate"
	"bastide/internal/outcome"
)

// bundleKeys hold secrets that Talos 1.14 has in documents.
var bundleKeys = strings.Fields("ca aggregatorCA serviceAccount secretboxEncryptionSecret aescbcEncryptionSecret")

// refuseForVersion refuses each key in a document of a patch that cannot work with the file's version of Talos.
func (r *Renderer) refuseForVersion(path string, doc *yaml.Node) (wrong []error) {
	switch {
	case !isMain(doc) && r.unknownKind(path, doc) != nil:
		return []error{r.unknownKind(path, doc)}
	case !r.estate.Talos.Documents():
		return []error{r.tooNew(path, doc)}
	case strings.HasPrefix(nameOf(doc), "UnattendedInstallConfig"):
		return []error{outcome.Refuse(at(path, doc.Line)+": UnattendedInstallConfig does not work with bastide",
			"bastide writes Talos to the disk itself, and names the installer for upgrades",
			"remove the document; set extensions in talos.extensions, and a disk in the pool's metal.disk")}
	case !isMain(doc):
		return nil
	}
	refuse := func(section string, key *yaml.Node, why, do string) {
		wrong = append(wrong,
			outcome.Refuse(fmt.Sprintf("%s: %s.%s does not work with Talos %s", at(path, key.Line), section, key.Value,
				r.estate.Talos.Version), why, do))
	}
	for _, name := range bundleKeys {
		if key, value := lookup(doc, "cluster."+name); key != nil &&
			((value.Value != "" && value.Tag != "!!null") || len(value.Content) > 0) {
			refuse("cluster", key, "secrets come from the bundle alone",
				"remove it; `bastide secrets import` takes the secrets of a cluster that exists")
		}
	}
	for _, program := range []struct {
		section string
		judge   func(flag, value string) (why, do string)
	}{{"cluster.etcd.extraArgs", etcdFlag114}, {apiFlagsKey, apiFlag114},
		{"cluster.controllerManager.extraArgs", managerFlag114}} {
		_, flags := lookup(doc, program.section)
		for _, pair := range pairsOf(flags) {
			if why, do := program.judge(pair[0].Value, pair[1].Value); why != "" && pair[1].Kind != yaml.MappingNode {
				refuse(program.section, pair[0], why, do)
			}
		}
	}
	for _, no := range notAddresses(path, doc) {
		wrong = append(wrong, no)
	}
	return wrong
}

func etcdFlag114(flag, _ string) (why, do string) {
	plain, experimental := strings.CutPrefix(flag, "experimental-")
	switch {
	case slices.Contains(etcdOwned114, plain):
		return "Talos sets it, and etcd would not start", "remove it"
	case !experimental:
		return "", ""
	case slices.Contains(etcdFlags, plain):
		return "it is not a flag of etcd 3.7", "rename it to `" + plain + "`, which the etcd of Talos 1.13 takes too"
	}
	return "it is not a flag of etcd 3.7, and Talos sets the feature gates", "remove it"
}

func apiFlag114(flag, value string) (why, do string) {
	if flag != "tls-min-version" || value == leastTLS {
		return "", ""
	}
	return "Talos sets it to " + leastTLS, "remove it, once all clients of the Kubernetes API can use TLS 1.3"
}

func managerFlag114(flag, _ string) (why, do string) {
	if flag != "node-cidr-mask-size" {
		return "", ""
	}
	return "Talos sets node-cidr-mask-size-ipv4, and the controller manager does not start with both",
		"rename it to `node-cidr-mask-size-ipv4`"
}

// notAddresses refuses the name servers of a patch that are no IP addresses.
func notAddresses(path string, doc *yaml.Node) (wrong []*outcome.Error) {
	_, servers := lookup(doc, nameserversKey)
	if servers == nil || servers.Kind != yaml.SequenceNode {
		return nil
	}
	for i, server := range servers.Content {
		if _, err := netip.ParseAddr(server.Value); err != nil && server.Kind == yaml.ScalarNode {
			wrong = append(wrong,
				outcome.Refuse(fmt.Sprintf("%s: %s[%d] is not an IP address", at(path, server.Line), nameserversKey, i),
					"Talos would drop that name server without a word", "write its address, or remove it"))
		}
	}
	return wrong
}

// invalidNameservers refuses the name servers in a node's patches that are no IP addresses. Before Talos 1.14, such a
// configuration can be rendered, and Talos ignores them.
func (r *Renderer) invalidNameservers(node string) (wrong []*outcome.Error) {
	i := slices.IndexFunc(r.nodes, func(n estate.Node) bool { return n.Name == node })
	if i < 0 || r.estate.Talos.Documents() {
		return nil
	}
	for _, path := range r.allPatchesOf(r.nodes[i]) {
		for _, doc := range r.parsed(path) {
			wrong = append(wrong, notAddresses(path, doc)...)
		}
	}
	return wrong
}

// refuseDroppedNameserver refuses the first name server that Talos would ignore, unless later patches have deleted
// all such servers.
func (r *Renderer) refuseDroppedNameserver(c Rendered) *outcome.Error {
	m := c.provider.RawV1Alpha1()
	if net := m.MachineConfig.MachineNetwork; net == nil || len(net.NameServers) == len(m.Resolvers()) {
		return nil
	}
	return cmp.Or(r.invalidNameservers(c.Node)...)
}

// allPatchesOf lists the patches of a node in their order.
func (r *Renderer) allPatchesOf(n estate.Node) []string {
	return append(r.patchesOf(n), r.estate.Talos.Patches.Nodes[n.Name]...)
}
