package config

import (
	"fmt"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/config"
	"github.com/siderolabs/talos/pkg/machinery/config/types/v1alpha1"
	"github.com/siderolabs/talos/pkg/machinery/constants"

	"bastide/internal/estate"
	"bastide/internal/input"
)

// cilium: if it is the network plug-in, there is no other, and it finds the Kubernetes API.
func (r rules) cilium(p config.Provider, c *v1alpha1.Config) *breach {
	e := r.renderer.estate
	if !e.Addons.Cilium.On() {
		return nil
	}
	values := r.renderer.cilium()
	value := values.At
	if r.node.Role == estate.RoleControlPlane {
		if name := plugIn(p); name != constants.NoneCNI {
			return twoPlugIns(name)
		}
		if replaced := values.On("kubeProxyReplacement"); replaced == p.K8sProxyConfig().Enabled() {
			return newBreach("cluster.proxy.disabled", fmt.Sprint("is ", !replaced),
				fmt.Sprintf("addons.cilium has kubeProxyReplacement: %t", replaced),
				"remove it, or change the value in addons.cilium.values")
		}
	}
	if host := value("k8sServiceHost"); host == "localhost" || host == "127.0.0.1" {
		const why = "Cilium looks for the Kubernetes API there (k8sServiceHost and k8sServicePort in addons.cilium)"
		switch prism := p.K8sKubePrismConfig(); {
		case prism == nil:
			return newBreach("machine.features.kubePrism.enabled", "is false", why, "remove it")
		case fmt.Sprint(prism.Port()) != fmt.Sprint(value("k8sServicePort")):
			return newBreach("machine.features.kubePrism.port", fmt.Sprint("is ", prism.Port()), why,
				"use the same port in both")
		}
	}
	if dns := p.NetworkHostDNSConfig(); values.On("bpf.masquerade") && !values.On("bpf.hostLegacyRouting") &&
		dns != nil && dns.ForwardKubeDNSToHost() {
		return masquerading(e)
	}
	return nil
}

func twoPlugIns(name string) *breach {
	return newBreach(plugInKey, "is "+name, "addons.cilium is the network plug-in, and two would fight",
		"remove it, or set addons.cilium.enabled to false")
}

// masquerading names the place that switches bpf.masquerade on: the values, or else the last file that has the key.
func masquerading(e *estate.Estate) *breach {
	const key = "bpf.masquerade"
	b := newBreach("addons.cilium.values."+key, "is true", "CoreDNS would lose the node's DNS server",
		"remove it, or set bpf.hostLegacyRouting to true too")
	if estate.ValueAt(e.Addons.Cilium.Values, key) != nil {
		return b
	}
	for _, file := range e.Addons.Cilium.ValuesFiles {
		text, _ := readFile(e, file) // loading the estate has checked the file
		docs, _ := input.Options{Kubernetes: true}.Documents(input.Whole(text))
		for _, doc := range docs {
			if line, depth := lineOf(doc.Content, key); depth > strings.Count(key, ".") {
				b.path = "addons.cilium.valuesFiles"
				b.have = "has " + at(file, line) + ", where " + key + " is true"
			}
		}
	}
	return b
}
