package estate

// flannelAddons returns the add-ons that the file would have with defaults: false. That is what the file meant
// before add-ons were on by default, when its cluster got flannel. It returns nil if the file chooses a network
// plug-in or needs Cilium, and for a public estate, which always had the defaults.
func (e *Estate) flannelAddons(written Addons) *Addons {
	if written.Defaults != nil || written.Cilium.Enabled != nil || e.CiliumGateways() || e.Public() || e.Tenants != nil {
		return nil
	}
	a := e.Addons
	a.Defaults = new(false)
	a.Cilium.Enabled = nil
	a.CloudController.Enabled, a.Storage.Enabled = written.CloudController.Enabled, written.Storage.Enabled
	a.KubeletCertificates.Enabled, a.Sandbox.Enabled = written.KubeletCertificates.Enabled, written.Sandbox.Enabled
	if e.Edge.Serves() {
		a.CloudController.Enabled = e.Addons.CloudController.Enabled
	}
	a.switchOn(false, true)
	return &a
}
