package node

import (
	"context"
	"net/url"
	"slices"
	"time"

	core "k8s.io/api/core/v1"

	"bastide/internal/sim/assume"
	"bastide/internal/sim/container"
	"bastide/internal/sim/storage"
)

// drill gets the assumptions about a cluster that was restored from another account. It is nil in other regions.
func (f *Farm) drill() *assume.Book {
	if !f.opt.Sealed {
		return nil
	}
	return &f.Assumed
}

// programOf is what plays a container, or nil.
func (n *node) programOf(p *core.Pod, at *core.Container) container.Program {
	image := repository(at.Image)
	if n.farm.opt.Sealed && image == storage.Image && !storage.IsAddOn(p) {
		return storage.RegisterOnly(n.hw.ServerID, n.hw.Zone)
	}
	return n.farm.opt.Programs[image]
}

// programsMayDial keeps the programs of a drill inside the region. Their pods may have real keys and real endpoints.
func (o Options) programsMayDial(address string) bool {
	if !o.Sealed {
		return true
	}
	own := []string{o.Cloud}
	if o.Objects != nil {
		own = append(own, o.Objects())
	}
	return slices.ContainsFunc(own, func(endpoint string) bool {
		u, err := url.Parse(endpoint)
		return err == nil && u.Host == address
	})
}

// runOtherDrivers lets the control plane of a drill stand in for storage drivers.
func (n *node) runOtherDrivers(ctx context.Context) {
	if !n.farm.opt.Sealed || !n.isControlPlane() {
		return
	}
	for n.pause(ctx, time.Second) == nil {
		if admin, err := n.adminClient(n.ownDial); err == nil {
			valid, cancel := context.WithTimeout(ctx, day/2) // the client's certificate expires
			storage.OtherDrivers{API: admin, Assumed: &n.farm.Assumed, Log: n.logOf("kubelet").add}.Run(valid)
			cancel()
		}
	}
}
