package talos

import "github.com/siderolabs/talos/pkg/machinery/config/configloader"

// InstallsCoreDNS says whether Talos installs CoreDNS. That is its default, which a patch can switch off. It is false
// if no configuration was rendered.
func (c *Cluster) InstallsCoreDNS() bool {
	rendered, known := c.renderer.Last(c.source().Name)
	if !known {
		return false
	}
	loaded, err := configloader.NewFromBytes(rendered.Bytes())
	return err == nil && loaded.K8sCoreDNSConfig() != nil && loaded.K8sCoreDNSConfig().Enabled()
}
