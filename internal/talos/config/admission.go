package config

// Admission is the configuration of an admission plug-in, after all patches; nil if the node has none.
func (c Rendered) Admission(plugin string) map[string]any {
	for _, p := range c.provider.K8sAdmissionControlPluginConfigs() {
		if p.Name() == plugin {
			return p.Configuration()
		}
	}
	return nil
}
