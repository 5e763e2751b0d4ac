package scaleway

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/scaleway/scaleway-sdk-go/api/block/v1"
	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"
)

// Writers keeps an estate's servers from writing to volumes and databases while those are restored.
type Writers struct {
	Cloud  *Cloud
	Notice func(string) // optional
}

// Running are the servers of workers that are not stopped, also of those that have left the file.
func (w Writers) Running(inv *Inventory) (servers []Item) {
	for _, it := range inv.Items {
		hasTalos := it.Kind == blueprint.KindServer || (it.Kind == blueprint.KindMetalServer &&
			slices.ContainsFunc(inv.Items, func(disk Item) bool {
				return disk.Kind == blueprint.KindMetalDisk && disk.on == it.CloudID
			}))
		off := it.Status == string(stopped) || it.Status == string(standby)
		if hasTalos && w.ofWorker(it) && !off && !api.Leaving(it.Status) {
			servers = append(servers, it)
		}
	}
	return servers
}

// OnControlPlane reports whether the volume of a claim is attached to a control plane node.
func (w Writers) OnControlPlane(inv *Inventory) bool {
	hasVolume := map[string]bool{}
	for _, it := range inv.Items {
		if it.Kind == blueprint.KindClusterVolume {
			hasVolume[it.on] = true
		}
	}

	return slices.ContainsFunc(inv.Items, func(it Item) bool {
		return it.Kind == blueprint.KindServer && hasVolume[it.CloudID] && !w.ofWorker(it)
	})
}

func (w Writers) ofWorker(it Item) bool {
	pool, _, ours := w.Cloud.estate.ParseName(nodeOf(it.Step))
	return ours && pool != estate.ControlPlanePool
}

// OutOfStock names the workers' Instances that have given up their hardware, and whose type is out of stock in their
// zone. Each reads like "staging-web-1 (PLAY2-MICRO in fr-par-1)".
func (w Writers) OutOfStock(ctx context.Context, inv *Inventory) ([]string, error) {
	var names []string
	stocks := map[string]map[string]instance.ServerTypesAvailability{}
	for _, it := range inv.Items {
		server, isInstance := it.Spec.(blueprint.Server)
		if !isInstance || !w.ofWorker(it) || it.Status != string(stopped) {
			continue
		}
		if stocks[it.Zone] == nil {
			stock, err := w.Cloud.Offers().StockIn(ctx, it.Zone)
			if err != nil {
				return nil, w.Cloud.CannotTell("could not read the stock of "+it.Zone, err)
			}
			stocks[it.Zone] = stock
		}
		if stocks[it.Zone][server.Type] == instance.ServerTypesAvailabilityShortage {
			names = append(names, fmt.Sprintf("%s (%s in %s)", it.Name, server.Type, it.Zone))
		}
	}
	slices.Sort(names)
	return names, nil
}

// Stop stops servers at the same time. They keep their hardware, so they can start again during a shortage. It asks no
// node, so it also stops a dead one.
func (w Writers) Stop(ctx context.Context, servers []Item) error {
	return api.Together(ctx, len(servers), func(ctx context.Context, i int) error {
		if err := w.stop(ctx, servers[i]); err != nil && !api.NotFound(err) {
			return w.Cloud.Failed("could not stop the server "+servers[i].Name, err)
		}
		return nil
	})
}

func (w Writers) stop(ctx context.Context, server Item) error {
	c := w.Cloud.in(scw.Zone(server.Zone))
	if server.Kind == blueprint.KindServer {
		return errOf(c.power(ctx, server.Name, server.CloudID, standby))
	}
	s, err := c.resources().ReadMetal(server.CloudID)(ctx)
	if err != nil {
		return err
	}
	return errOf(c.MetalBoot().StopMetal(ctx, s))
}

// Start starts the servers of some nodes at the same time, unless they run.
func (w Writers) Start(ctx context.Context, inv *Inventory, nodes []string) error {
	servers := slices.DeleteFunc(slices.Clone(inv.Items), func(it Item) bool {
		return !slices.Contains(blueprint.Servers, it.Kind) || it.Second || !slices.Contains(nodes, nodeOf(it.Step))
	})

	failures := make([]error, len(servers))
	var starts sync.WaitGroup
	for i, server := range servers {
		starts.Go(func() { failures[i] = w.start(ctx, server) })
	}
	starts.Wait()
	return errors.Join(failures...)
}

func (w Writers) start(ctx context.Context, server Item) (err error) {
	c := w.Cloud.in(scw.Zone(server.Zone))
	if server.Kind == blueprint.KindServer {
		_, err = c.power(ctx, server.Name, server.CloudID, running)
	} else {
		_, err = c.MetalBoot().ReadMetalOn(server.CloudID)(ctx)
	}

	if err != nil {
		return w.Cloud.Failed("could not start the server "+server.Name, err)
	}
	return nil
}

// Detach takes the volumes of claims from the estate's servers: those that the storage driver made, and those with the
// given IDs. The volumes of one server go one after the other, as the driver does it.
func (w Writers) Detach(ctx context.Context, ids []string) error {
	others := slices.DeleteFunc(AllProducts(), func(p Product) bool { return p == Instances || p == BlockStorage })
	inv, err := Within(w.Cloud, Scope{Skipped: others}).WholeInventory(ctx)
	if err != nil {
		return err
	}
	for _, it := range inv.Items {
		if it.Kind == blueprint.KindClusterVolume {
			ids = append(slices.Clip(ids), it.CloudID)
		}
	}
	servers := slices.DeleteFunc(slices.Clone(inv.Items), func(it Item) bool { return it.Kind != blueprint.KindServer })
	return api.Together(ctx, len(servers), func(ctx context.Context, i int) error {
		for _, v := range inv.listings.remains.volumes {
			if resources.ServerOf(v) != servers[i].CloudID || !slices.Contains(ids, v.ID) {
				continue
			}
			if err := w.detach(ctx, v); err != nil && !api.NotFound(err) {
				return w.Cloud.Failed("could not detach the volume "+v.Name+" from "+servers[i].Name, err)
			}
		}
		return nil
	})
}

// detach powers a server in standby off if Scaleway refuses to take the volume from it. No recording shows whether
// it does.
func (w Writers) detach(ctx context.Context, v *block.Volume) error {
	refusal := w.detachAsItIs(ctx, v)
	if refused := Declined(refusal) || api.Busy(refusal); !refused || api.Forbidden(refusal) {
		return refusal
	}
	c := w.Cloud.in(v.Zone)
	if err := api.Sleep(ctx, c.Pace.Settle); err != nil { // a late reading may have led to a second call
		return err
	}
	s, err := c.resources().ReadServer(resources.ServerOf(v))(ctx)
	if err != nil {
		return err
	}
	if hasVolume(s, v.ID) {
		if s.State != standby {
			return refusal
		}
		if w.Notice != nil {
			w.Notice("warning: Scaleway detaches no volume from " + s.Name + " until it is powered off and gives up its " +
				"hardware; if " + s.CommercialType + " is then out of stock, write another type into the file, and restore again")
		}
		if _, err := c.power(ctx, s.Name, s.ID, stopped); err != nil {
			return err
		}
	}
	return w.detachAsItIs(ctx, v)
}

func hasVolume(s *instance.Server, id string) bool {
	for _, attached := range s.Volumes {
		if attached != nil && attached.ID == id {
			return true
		}
	}
	return false
}

// detachAsItIs leaves the server's power alone.
func (w Writers) detachAsItIs(ctx context.Context, v *block.Volume) error {
	c := w.Cloud.in(v.Zone)
	err := c.resources().Freed(ctx, func() error {
		s, err := c.resources().ReadServer(resources.ServerOf(v))(ctx) // the volume names its server for some seconds more
		if err != nil || !hasVolume(s, v.ID) {
			return err
		}
		req := &instance.DetachServerVolumeRequest{Zone: v.Zone, ServerID: s.ID, VolumeID: v.ID}
		return errOf(c.instances.DetachServerVolume(req, scw.WithContext(ctx)))
	})
	if err != nil {
		return err
	}
	free := api.Wait{What: "the volume " + v.Name, To: "be detached", Limit: resources.ForVolume}
	return errOf(api.Until(ctx, c.Caller, free, c.resources().ReadVolume(v.ID), func(v *block.Volume) api.Verdict {
		return api.Verdict{Done: resources.ServerOf(v) == "", Status: string(v.Status)}
	}))
}

// OldVolume is a volume that a restore has taken out of use.
type OldVolume struct {
	ID     string
	Spec   blueprint.Volume
	Delete advice.Command
}

// Detached finds the volumes with some IDs that no server has.
func (w Writers) Detached(ctx context.Context, ids []string) (old []OldVolume, err error) {
	all, err := across(ctx, w.Cloud, w.Cloud.all(), (*resources.Client).ListVolumes)
	for _, v := range all {
		if slices.Contains(ids, v.ID) && resources.ServerOf(v) == "" && !api.Leaving(string(v.Status)) {
			old = append(old, OldVolume{v.ID, refs{}.volumeSpec(v), clusterVolumeHandler.command(v.ID, string(v.Zone))})
		}
	}
	return old, err
}
