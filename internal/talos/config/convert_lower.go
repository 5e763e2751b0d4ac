package config

import (
	"maps"
	"slices"

	"github.com/siderolabs/talos/pkg/machinery/config/types/k8s"
	"github.com/siderolabs/talos/pkg/machinery/config/types/network"
	"github.com/siderolabs/talos/pkg/machinery/constants"
)

// Older keys with a new shape.
const (
	nameserversKey = "machine.network.nameservers"
	schedulingKey  = "cluster.allowSchedulingOnControlPlanes"
	mastersKey     = "cluster.allowSchedulingOnMasters"
	plugInKey      = "cluster.network.cni"
	discoveryKey   = "cluster.discovery"
	manifestsKey   = "machine.kubelet.disableManifestsDirectory"
)

// features are the documents that an older key switches on.
var features = []move{
	{k8s.KubePrismConfig, "", "machine.features.kubePrism"},
	{k8s.KubeTalosAPIAccessConfig, "", "machine.features.kubernetesTalosAPIAccess"},
}

// resolverMoves are not in moves, because Talos 1.13 has both places.
var resolverMoves = []move{
	{network.ResolverKind, "searchDomains.domains", "machine.network.searchDomains"},
	{network.ResolverKind, "searchDomains.disableDefault", "machine.network.disableSearchDomain"},
}

// flannelKeys have the same name in both forms.
var flannelKeys = []string{"extraArgs", "kubeNetworkPoliciesEnabled"}

// lower moves settings to their older keys. The documents keep what has none.
func (s *conversion) lower() {
	flags, _ := s.docs[k8s.KubeProxyConfig]["extraArgs"].(tree)
	s.proxyFlags = maps.Clone(flags)
	for name := range s.docs {
		s.lowerDocument(name)
	}
	for _, l := range lists {
		for _, name := range s.named(l.kind) {
			s.main.add(l.old, tree{"name": s.docs[name]["name"], l.oldKey: s.docs[name][l.key]})
			delete(s.docs, name)
		}
	}
	for _, server := range itemsOf(s.docs[network.ResolverKind]["nameservers"]) {
		entry, _ := server.(tree)
		s.main.add(nameserversKey, entry["address"])
	}
	for _, f := range features {
		if s.docs[f.kind] != nil {
			s.main.set(f.old+".enabled", true)
		}
	}
	if s.main.get(discoveryKey) == nil {
		s.main.set(discoveryKey, noDiscovery())
	}
	if s.control {
		s.lowerScheduling()
		s.lowerPlugIn()
	}
}

// lowerDocument moves the keys of one document that only have another place.
func (s *conversion) lowerDocument(kind string) {
	doc := s.docs[kind]
	for _, m := range slices.Concat(moves, resolverMoves) {
		if m.kind == kind && !empty(doc.get(m.key)) {
			s.main.put(m.old, doc.cut(m.key))
		}
	}
	for _, m := range switches {
		if on, set := doc[m.key].(bool); set && m.kind == kind {
			s.main.set(m.old, !on)
			delete(doc, m.key)
		}
	}
	if kind == k8s.KubeletConfig && s.main.get(manifestsKey) == nil {
		s.main.set(manifestsKey, true)
	}
}

func noDiscovery() tree {
	return tree{
		"enabled": false, "registries": tree{"kubernetes": tree{"disabled": true}, "service": tree{"disabled": true}},
	}
}

// lowerScheduling takes out the label and the taint that the older form implies. The document keeps the label.
func (s *conversion) lowerScheduling() {
	const role = constants.LabelNodeRoleControlPlane
	if labels := s.main.in("machine", "nodeLabels"); labels[role] == "" {
		s.doc(k8s.KubeNodeConfig).in("labels")[role] = labels.pull(role)
	}
	taints := s.main.in("machine", "nodeTaints")
	if taints[role] == constants.TaintEffectNoSchedule {
		delete(taints, role)
		s.main.set(mastersKey, false) // the weaker of the two keys, so that a patch can set either
	} else {
		s.main.set(mastersKey, true)
	}
}

func (s *conversion) lowerPlugIn() {
	flannel := s.docs[k8s.KubeFlannelCNIConfig]
	if flannel == nil {
		s.main.set(plugInKey+".name", constants.NoneCNI)
		return
	}
	s.main.set(plugInKey+".name", constants.FlannelCNI)
	for _, key := range flannelKeys {
		s.main.put(plugInKey+".flannel."+key, flannel.cut(key))
	}
}
