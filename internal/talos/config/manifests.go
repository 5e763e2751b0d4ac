package config

import (
	"fmt"
	"slices"

	"github.com/siderolabs/talos/pkg/machinery/config"
	"github.com/siderolabs/talos/pkg/machinery/config/configloader"
)

// OwnManifests names the manifests that Talos brings, such as those of kube-proxy and CoreDNS.
const OwnManifests = "Talos's own"

// Manifest is one that a patch gives to Talos: a text or an address.
type Manifest struct {
	Name string
	Text string // may be secret
	URL  string
}

// Manifests are those of the patches in a configuration.
func Manifests(text []byte) ([]Manifest, error) {
	p, err := configloader.NewFromBytes(text)
	if err != nil {
		return nil, fmt.Errorf("read machine configuration: %w", err)
	}
	return manifestsOf(p), nil
}

func manifestsOf(p config.Provider) []Manifest {
	var out []Manifest
	for _, m := range p.K8sInlineManifestConfigs() {
		out = append(out, Manifest{Name: m.Name(), Text: m.Contents()})
	}
	for _, m := range p.K8sExternalManifestConfigs() {
		out = append(out, Manifest{Name: m.Name(), URL: m.URL()})
	}
	for _, url := range p.Cluster().ExternalCloudProvider().ManifestURLs() {
		out = append(out, Manifest{Name: url, URL: url})
	}
	return out
}

// ChangedManifests names the manifests that differ between two configurations of a control plane node. Talos
// creates their objects once, and never changes them.
func ChangedManifests(have, want []byte) ([]string, error) {
	old, err := configloader.NewFromBytes(have)
	if err != nil {
		return nil, fmt.Errorf("read the node's configuration: %w", err)
	}
	next, err := configloader.NewFromBytes(want)
	if err != nil {
		return nil, fmt.Errorf("read the wanted configuration: %w", err)
	}
	var names []string
	if ownSettings(old) != ownSettings(next) {
		names = append(names, OwnManifests)
	}
	before := manifestsOf(old)
	for _, m := range manifestsOf(next) {
		same := func(o Manifest) bool { return o.Text == m.Text && o.URL == m.URL } // the form changes the names of addresses
		if !slices.ContainsFunc(before, same) {
			names = append(names, m.Name)
		}
	}
	return names, nil
}

// ownSettings is what Talos's own manifests take from a configuration.
func ownSettings(p config.Provider) string {
	text := ""
	if c := p.K8sProxyConfig(); c != nil && c.Enabled() {
		text += fmt.Sprintln(c.Image(), c.Mode(), c.ExtraArgs(), c.Config(), c.UseConfigFile(), c.Resources().CPURequests(),
			c.Resources().CPULimits(),
			c.Resources().MemoryRequests(), c.Resources().MemoryLimits())
	}
	if c := p.K8sFlannelCNIConfig(); c != nil {
		text += fmt.Sprintln(c.BackendType(), c.BackendPort().ValueOrZero(), c.BackendMTU().ValueOrZero(),
			c.BackendExtraConfig(), c.ExtraArgs(),
			c.KubeNetworkPoliciesEnabled(), c.Resources().CPURequests(), c.Resources().CPULimits(),
			c.Resources().MemoryRequests(), c.Resources().MemoryLimits())
	}
	if c := p.K8sCoreDNSConfig(); c != nil && c.Enabled() {
		text += fmt.Sprintln(c.Image())
	}
	if c := p.K8sKubePrismConfig(); c != nil {
		text += fmt.Sprintln(c.Port())
	}
	return text
}
