package session

import (
	"context"

	"bastide/internal/estate"
	"bastide/internal/image/factory"
	"bastide/internal/talos/config"
)

// registerInstallers makes the Image Factory know the images to which an upgrade brings the nodes. They have what
// the hardware needs, and on Elastic Metal the present admin.cidrs. Before Talos 1.13, up prepares an upgrade
// with talosctl.
func (s *Session) registerInstallers(ctx context.Context) error {
	if !s.config.Upgrade && config.Upgrades(s.Estate.Talos.Version) {
		return nil
	}
	var all []estate.Talos
	for _, n := range s.Estate.Nodes() {
		t, err := config.ImageFor(s.Estate, n)
		if err != nil {
			return err
		}
		all = append(all, t)
	}
	s.image.Register(ctx, all...)
	return nil
}

// installerRegistry is the host of another Image Factory, if nodes can pull from it. Commands that ask the Factory
// report a wrong address.
func (s *Session) installerRegistry() string {
	f, err := factory.New(s.image.Factory)
	if err != nil {
		return ""
	}
	return f.Registry()
}
