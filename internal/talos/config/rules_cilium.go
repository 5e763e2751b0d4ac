package config

import (
	"fmt"

	"github.com/siderolabs/talos/pkg/machinery/config"
	"github.com/siderolabs/talos/pkg/machinery/config/types/v1alpha1"
	"github.com/siderolabs/talos/pkg/machinery/constants"

	"bastide/internal/estate"
	"bastide/internal/estate/cilium"
)

// cilium: if it is the network plug-in, there is no other, and it finds the Kubernetes API.
func (r rules) cilium(p config.Provider, c *v1alpha1.Config) *breach {
	e := r.renderer.estate
	if !e.Addons.Cilium.On() {
		return nil
	}
	value := func(key string) any { return cilium.Value(e, key) }
	if r.node.Role == estate.RoleControlPlane {
		if name := plugIn(p); name != constants.NoneCNI {
			return twoPlugIns(name)
		}
		if replaced := cilium.On(e, "kubeProxyReplacement"); replaced == p.K8sProxyConfig().Enabled() {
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
	if dns := p.NetworkHostDNSConfig(); cilium.On(e, "bpf.masquerade") && !cilium.On(e, "bpf.hostLegacyRouting") &&
		dns != nil && dns.ForwardKubeDNSToHost() {
		return newBreach("addons.cilium.values.bpf.masquerade", "is true", "CoreDNS would lose the node's DNS server",
			"remove it, or set bpf.hostLegacyRouting to true too")
	}
	return nil
}

func twoPlugIns(name string) *breach {
	return newBreach(plugInKey, "is "+name, "addons.cilium is the network plug-in, and two would fight",
		"remove it, or set addons.cilium.enabled to false")
}
