package config

import "github.com/siderolabs/talos/pkg/machinery/config"

// hasOlderHostname says whether a patch has named the node with older keys. They change nothing: the node
// has a HostnameConfig, and the rules refuse another name. But Talos refuses them beside that document.
func hasOlderHostname(p config.Provider) bool {
	c := p.RawV1Alpha1()
	if c == nil || c.MachineConfig == nil {
		return false
	}
	f := c.MachineConfig.MachineFeatures
	return c.Hostname() != "" || (f != nil && f.StableHostname != nil && *f.StableHostname)
}

// withoutOlderHostname drops these keys. It comes after all patches, because a later one may delete them.
func withoutOlderHostname(p config.Provider) config.Provider {
	if !hasOlderHostname(p) {
		return p
	}
	p = p.Clone()
	m := p.RawV1Alpha1().MachineConfig
	if m.MachineFeatures != nil {
		m.MachineFeatures.StableHostname = nil
	}
	if n := m.MachineNetwork; n != nil && n.NetworkHostname != "" {
		n.NetworkHostname = ""
		dropEmpty(&m.MachineNetwork)
	}
	return p
}
