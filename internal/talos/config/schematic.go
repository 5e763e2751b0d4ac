package config

import (
	"cmp"

	"bastide/internal/estate"
)

// Installer is the installer with the extensions and kernel arguments of t, as a configuration names it.
func Installer(t estate.Talos) string { return installerAt(publicFactory, t) }

func installerAt(registry string, t estate.Talos) string {
	return registry + "/metal-installer/" + t.SchematicID() + ":" + t.Version
}

const publicFactory = "factory.talos.dev"

// ImageFor is the Talos of a node's pool with what its hardware needs, and with its firewall for
// the time without a configuration.
func ImageFor(e *estate.Estate, n estate.Node) (t estate.Talos, err error) {
	t = e.ImageOf(n)
	if n.Metal != nil {
		t.FirstConfig, err = First(e)
	}
	return t, err
}

// InstallerFor is the image from which a running node is upgraded to a version.
func InstallerFor(e *estate.Estate, n estate.Node, version string) (string, error) {
	t, err := ImageFor(e, n)
	t.Version = version
	return installerAt(cmp.Or(e.Registry, publicFactory), t), err
}
