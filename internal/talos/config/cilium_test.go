package config

import (
	"strings"
	"testing"

	"bastide/internal/talos/talostest"
)

// With Cilium, Talos starts neither flannel nor kube-proxy, and the nodes let Cilium's traffic in.
func TestCiliumReplacesFlannelAndKubeProxy(t *testing.T) {
	for _, version := range []string{"v1.13.5", "v1.14.1"} {
		e := talostest.Estate(t)
		on := true
		e.Talos.Version, e.Addons.Cilium.Enabled = version, &on
		for _, node := range []string{"staging-cp-1", "staging-system-1"} {
			c, err := render(t, e, node)
			if err != nil {
				t.Fatal(version, node, err)
			}
			p := c.provider
			if node == "staging-cp-1" && (plugIn(p) != "none" || p.K8sProxyConfig().Enabled()) {
				t.Errorf("%s: the network plug-in is %s, and kube-proxy is on: %t", version, plugIn(p), p.K8sProxyConfig().Enabled())
			}
			for port, open := range map[int]bool{8472: true, 51871: true, 4789: false, 9962: false} {
				if Opened([]Rendered{c}, "udp", port) != open {
					t.Errorf("%s %s: %d/udp is open: %t, want %t", version, node, port, !open, open)
				}
			}
			if !Opened([]Rendered{c}, "tcp", 4240) {
				t.Errorf("%s %s: Cilium's health port is shut", version, node)
			}
		}
	}
}

// Values and patches that would cut the nodes' network. Report 53 has more in internal/estate/cilium.
func TestFieldReport16WhatDoesNotFitCilium(t *testing.T) {
	for _, c := range []struct {
		name, patch string
		values      map[string]any
		want        string
	}{
		{"defaults", "", nil, ""},
		{"KubePrism off", "machine: {features: {kubePrism: {enabled: false}}}\n", nil, "kubePrism.enabled is false"},
		{"KubePrism elsewhere", "machine: {features: {kubePrism: {port: 7446}}}\n", nil, "kubePrism.port is 7446"},
		{"both elsewhere", "machine: {features: {kubePrism: {port: 7446}}}\n", map[string]any{"k8sServicePort": 7446}, ""},
		{"another API server", "machine: {features: {kubePrism: {enabled: false}}}\n", map[string]any{"k8sServiceHost": "172.16.0.3"}, ""},
		{"flannel too", "cluster: {network: {cni: {name: flannel}}}\n", nil, "cluster.network.cni is flannel"},
		{"kube-proxy too", "cluster: {proxy: {disabled: false}}\n", nil, "cluster.proxy.disabled is false"},
		{"kube-proxy alone", "", map[string]any{"kubeProxyReplacement": false}, ""},
		{"masquerading", "", map[string]any{"bpf": map[string]any{"masquerade": true}}, "bpf.masquerade is true"},
		{"masquerading with the host's routes", "", map[string]any{"bpf": map[string]any{"masquerade": true, "hostLegacyRouting": true}}, ""},
	} {
		e := talostest.Estate(t)
		on := true
		e.Addons.Cilium.Enabled, e.Addons.Cilium.Values = &on, c.values
		if c.patch != "" {
			e.Talos.Patches.All = []string{talostest.Write(t, e, "p.yaml", c.patch)}
			if strings.HasPrefix(c.patch, "cluster") {
				e.Talos.Patches.ControlPlane, e.Talos.Patches.All = e.Talos.Patches.All, nil
			}
		}
		_, err := render(t, e, "staging-cp-1")
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: %v, want %q", c.name, err, c.want)
		}
	}
}

func TestMasqueradingInAValuesFileNamesTheLine(t *testing.T) {
	e := talostest.Estate(t)
	e.Addons.Cilium.Enabled = new(true)
	e.Addons.Cilium.ValuesFiles = []string{
		talostest.Write(t, e, "a.yaml", "bpf:\n  masquerade: true\n"), talostest.Write(t, e, "b.yaml", "bpf: {root: /a}\n")}
	e.FileValues = map[string]map[string]any{"cilium": {"bpf": map[string]any{"masquerade": true}}}
	if _, err := render(t, e, "staging-cp-1"); err == nil || !strings.Contains(err.Error(), "a.yaml:2") {
		t.Errorf("got %v", err)
	}
}
