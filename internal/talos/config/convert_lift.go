package config

import (
	"cmp"
	"encoding/base64"
	"net/netip"
	"reflect"
	"slices"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/config/types/k8s"
	"github.com/siderolabs/talos/pkg/machinery/config/types/network"
	"github.com/siderolabs/talos/pkg/machinery/constants"
	"github.com/siderolabs/talos/pkg/machinery/labels"
)

// optional are the kinds of documents that are deleted when they have no settings.
var optional = strings.Fields(
	"SysctlConfig SysfsConfig UdevRulesConfig ResolverConfig KubeCredentialProviderConfig KubeAuditPolicyConfig")

// judge finds older settings whose mistakes the documents could not show.
func (s *conversion) judge(cilium bool) *breach {
	for _, key := range []string{"cluster.network.podSubnets", "cluster.network.serviceSubnets"} {
		for _, item := range itemsOf(s.main.get(key)) {
			text, _ := item.(string)
			if _, err := netip.ParsePrefix(text); err != nil {
				return newBreach(key, "holds what is not an address range", "bastide checks the ranges in the environment file",
					"set network.pods and network.services there")
			}
		}
	}
	if !s.control {
		return nil
	}
	switch name := cmp.Or(s.main.get(plugInKey+".name"), any("")); {
	case !slices.Contains([]any{"", constants.FlannelCNI, constants.CustomCNI, constants.NoneCNI}, name):
		return newBreach(plugInKey+".name", "is not a network plug-in", "Talos knows flannel, custom and none",
			"write one of them")
	case name != constants.CustomCNI && !empty(s.main.get(plugInKey+".urls")):
		return newBreach(plugInKey+".urls", "is set", "Talos reads it only with the name custom",
			"write name: custom, or remove it")
	case name == constants.CustomCNI && cilium:
		return twoPlugIns(constants.CustomCNI)
	}
	return nil
}

// lift moves older keys into documents. It leaves those that no document can hold.
func (s *conversion) lift() {
	s.liftPlugIn()
	s.liftScheduling()
	s.liftNameservers()
	s.liftLists()
	s.dropRedundant()
	flags := s.cutOlderFlags()
	newServer := s.control && s.docs[k8s.KubeAPIServerConfig] == nil
	for _, m := range slices.Concat(moves, resolverMoves) {
		if slices.ContainsFunc(features, func(f move) bool {
			return f.kind == m.kind && s.main.get(f.old+".enabled") != true
		}) {
			continue // a later patch may switch it on
		}
		if value := s.main.cut(m.old); value != nil {
			s.doc(m.kind).put(m.key, value)
		}
	}
	for old, value := range flags {
		s.main.put(old, value)
	}
	for _, m := range switches {
		if off, set := s.main.cut(m.old).(bool); set {
			s.doc(m.kind)[m.key] = !off
		}
	}
	s.liftFeatures()
	if newServer {
		s.restoreAccess()
	}
	for _, kind := range optional {
		if len(s.docs[kind].settings()) == 0 {
			delete(s.docs, kind)
		}
	}
	for _, old := range sections {
		if empty(s.main.get(old)) {
			s.main.cut(old)
		}
	}
}

// sections are the older keys that Talos 1.14 refuses beside their documents, even if they are empty.
var sections = strings.Fields(
	`machine.kubelet machine.controlPlane machine.udev machine.kernel cluster.controlPlane cluster.network
	cluster.apiServer cluster.controllerManager cluster.scheduler cluster.proxy cluster.coreDNS`)

// dropRedundant removes the older keys that have no effect, or that only say what Talos 1.14 does anyway.
func (s *conversion) dropRedundant() {
	s.main.cut("cluster.apiServer.disablePodSecurityPolicy") // Kubernetes has none since 1.25
	if reflect.DeepEqual(s.main.get(discoveryKey), noDiscovery()) {
		s.main.cut(discoveryKey)
	}
	if s.main.get(manifestsKey) == true {
		s.main.cut(manifestsKey)
	} else if s.main.get("machine.kubelet") != nil {
		s.main.set(manifestsKey, false)
	}
	const tlsFlag = "cluster.apiServer.extraArgs.tls-min-version"
	if s.main.get(tlsFlag) == leastTLS {
		s.main.cut(tlsFlag)
	}
	if !s.control {
		s.main.cut("cluster.controlPlane.localAPIServerPort")
	}
}

// leastTLS is the value of tls-min-version that Talos 1.14 gives to the API server.
const leastTLS = "VersionTLS13"

// liftFeatures keeps the document of each feature that its older key switches on, and deletes the others.
func (s *conversion) liftFeatures() {
	for _, f := range features {
		if s.main.get(f.old+".enabled") == true {
			s.main.cut(f.old)
			s.doc(f.kind)
		} else {
			delete(s.docs, f.kind)
		}
	}
	if prism := s.docs[k8s.KubePrismConfig]; prism != nil && prism["port"] == nil {
		prism["port"] = KubePrismPort
	}
}

// liftScheduling turns the older keys that keep pods off control plane nodes into the taint that does so.
func (s *conversion) liftScheduling() {
	if !s.control {
		s.main.cut(mastersKey) // the rules refuse the other key
		return
	}
	if cmp.Or(s.main.cut(schedulingKey), s.main.cut(mastersKey)) != true {
		s.main.in("machine", "nodeTaints")[constants.LabelNodeRoleControlPlane] = constants.TaintEffectNoSchedule
	}
}

// liftPlugIn keeps the document of flannel if that is the plug-in. Talos reads a custom one as further manifests.
func (s *conversion) liftPlugIn() {
	cni, _ := s.main.cut(plugInKey).(tree)
	if !s.control {
		return // only the control plane installs it
	}
	if !empty(cni["name"]) && cni["name"] != constants.FlannelCNI {
		delete(s.docs, k8s.KubeFlannelCNIConfig)
		for _, url := range itemsOf(cni["urls"]) {
			s.main.add("cluster.extraManifests", url)
		}
		return
	}
	isNew := s.docs[k8s.KubeFlannelCNIConfig] == nil
	flannel := s.doc(k8s.KubeFlannelCNIConfig)
	if isNew {
		flannel["backendType"] = constants.FlannelDefaultBackend
		flannel["backendPort"] = constants.FlannelDefaultBackendPort
	}
	for _, key := range flannelKeys {
		flannel.put(key, cni.get("flannel."+key))
	}
}

// liftNameservers keeps the other settings of the servers that the document has. A patch can only add
// servers after them, or delete all.
func (s *conversion) liftNameservers() {
	resolver := s.doc(network.ResolverKind)
	had := itemsOf(resolver.pull("nameservers"))
	for i, address := range itemsOf(s.main.cut(nameserversKey)) {
		entry := tree{"address": address}
		if i < len(had) {
			if old, _ := had[i].(tree); old["address"] == address {
				entry = old
			}
		}
		resolver.add("nameservers", entry)
	}
}

// liftLists gives each item its document. Of two kernel modules with one name, Talos uses the last.
func (s *conversion) liftLists() {
	for _, l := range lists {
		if l.kind == k8s.KubeInlineManifestConfig && !goodNames(itemsOf(s.main.get(l.old))) {
			continue // Talos judges the older key
		}
		for _, item := range itemsOf(s.main.cut(l.old)) {
			entry, _ := item.(tree)
			name, _ := entry["name"].(string)
			s.doc(l.kind + "/" + name)[l.key] = entry[l.oldKey]
		}
	}
}

// goodNames says whether documents can have the names of these inline manifests.
func goodNames(manifests []any) bool {
	seen := map[string]bool{}
	return !slices.ContainsFunc(manifests, func(item any) bool {
		entry, _ := item.(tree)
		name, _ := entry["name"].(string)
		double := seen[name]
		seen[name] = true
		return double || labels.ValidateDNS1123Subdomain(name) != nil
	})
}

// liftAuthorities adds cluster.acceptedCAs to the document. Talos ignores that key if the document exists.
func (s *conversion) liftAuthorities() *breach {
	const old = "cluster.acceptedCAs"
	for _, item := range itemsOf(s.main.cut(old)) {
		entry, _ := item.(tree)
		text, _ := entry["crt"].(string)
		pem, err := base64.StdEncoding.DecodeString(text)
		if err != nil || len(pem) == 0 {
			return newBreach(old, "has an item without a certificate", "each item needs crt",
				"write the certificate there, in base64")
		}
		s.doc(k8s.KubeAPIServerCAConfig).add("acceptedCAs", string(pem))
	}
	return nil
}
