package scaleway

import (
	"context"
	"slices"
	"time"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"

	"github.com/scaleway/scaleway-sdk-go/api/baremetal/v1"
	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// Handling is what a server shows of a person's work on it.
type Handling struct {
	Changed   time.Time // of its state or its settings
	Rescue    bool      // it boots a rescue system
	Protected bool
	Scratch   bool // it has a scratch disk
}

// Handling finds a server of any kind by its ID.
func (inv *Inventory) Handling(id string) Handling {
	if inv.listings == nil {
		return Handling{}
	}
	if i := slices.IndexFunc(inv.listings.servers, func(s *instance.Server) bool { return s.ID == id }); i >= 0 {
		s := inv.listings.servers[i]
		return Handling{orZero(s.ModificationDate), s.BootType == instance.BootTypeRescue, s.Protected, hasScratch(s)}
	}
	if i := slices.IndexFunc(inv.listings.metal, func(s *metalFound) bool { return s.ID == id }); i >= 0 {
		s := inv.listings.metal[i]
		return Handling{orZero(s.UpdatedAt), s.BootType == baremetal.ServerBootTypeRescue, s.Protected, false}
	}
	return Handling{}
}

func hasScratch(s *instance.Server) bool {
	for _, v := range s.Volumes {
		if v.VolumeType == instance.VolumeServerVolumeTypeScratch {
			return true
		}
	}
	return false
}

// PowerOff stops an Instance, and returns only after it has read the state stopped. The server then has no host, so it
// cannot write to any volume.
func PowerOff(ctx context.Context, c *Cloud, name string, server plan.Observed) error {
	return errOf(c.in(scw.Zone(server.Zone)).power(ctx, name, server.CloudID, stopped))
}

// Reboot restarts a server that runs, and waits until Scaleway says so again. It is one action, so a kill cannot
// leave the server off.
func (c *Cloud) Reboot(ctx context.Context, name string, server plan.Observed) error {
	c = c.in(scw.Zone(server.Zone))
	id := server.CloudID
	_, metal := server.Spec.(blueprint.MetalServer)
	err := c.Steady(ctx, resources.ForGroup, func(ctx context.Context) error {
		if metal {
			return errOf(c.metal.RebootServer(&baremetal.RebootServerRequest{Zone: c.Zone, ServerID: id,
				BootType: baremetal.ServerBootTypeNormal},
				scw.WithContext(ctx)))
		}
		return errOf(c.instances.ServerAction(&instance.ServerActionRequest{Zone: c.Zone, ServerID: id,
			Action: instance.ServerActionReboot},
			scw.WithContext(ctx)))
	})
	if err == nil {
		err = api.Sleep(ctx, c.Pace.Settle) // a reading may still show the state before
	}
	wait := api.Wait{What: "the server " + name, To: "reboot", Limit: resources.ForServer}
	switch {
	case err != nil:
		return c.Failed("could not reboot the server "+name, err)
	case metal:
		return errOf(api.Until(ctx, c.Caller, wait, c.resources().ReadMetal(id), func(s *baremetal.Server) api.Verdict {
			v := resources.Verdict(s.Status)
			v.Done = s.Status == baremetal.ServerStatusReady
			return v
		}))
	default:
		return errOf(api.Until(ctx, c.Caller, wait, c.resources().ReadServer(id), func(s *instance.Server) api.Verdict {
			return api.Verdict{Done: s.State == running, Status: string(s.State)}
		}))
	}
}
