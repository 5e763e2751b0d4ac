package scaleway

import (
	"context"
	"fmt"
	"strings"
	"time"

	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"

	"github.com/scaleway/scaleway-sdk-go/api/block/v1"
	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	instancev2 "github.com/scaleway/scaleway-sdk-go/api/instance/v2alpha1"
	"github.com/scaleway/scaleway-sdk-go/api/ipam/v1"
	"github.com/scaleway/scaleway-sdk-go/api/lb/v1"
	"github.com/scaleway/scaleway-sdk-go/api/vpcgw/v2"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// Delete removes one thing and returns when it is gone. What is gone already is
// no error, so that an interrupted run can be repeated.
func (c *Cloud) Delete(ctx context.Context, r Removal) error {
	c = c.in(scw.Zone(r.Item.Zone))
	if r.Claim {
		if err := c.claim(ctx, r.Item); err != nil && !api.NotFound(err) {
			return c.Failed(fmt.Sprintf("could not add the estate's tags to the %s %s (%s)", r.Item.Kind, r.Item.Name, r.Item.CloudID), err)
		}
		return nil
	}
	if err := (retagger{c}).untagCopies(ctx, r.Item); err != nil {
		return err
	}
	err := c.remove(ctx, r.Item)
	if err == nil || api.NotFound(err) {
		return nil
	}
	return c.Failed(fmt.Sprintf("could not delete the %s %s (%s)", r.Item.Kind, r.Item.Name, r.Item.CloudID), err)
}

// removeServer stops a server, deletes its interfaces and then the server: an
// interface can outlive its server and would keep the address. Its volumes and
// booked addresses stay; each is removed by its own step.
func (c *Cloud) removeServer(ctx context.Context, it Item) error {
	s, err := c.power(ctx, it.Name, it.CloudID, stopped)
	if err == nil { // one that was off already would lose its interfaces first
		err = requireUnprotected("delete", s)
	}
	if err != nil {
		return err
	}
	for _, n := range s.PrivateNics {
		nic := Item{Kind: blueprint.KindPrivateNIC, Name: it.Name, CloudID: n.ID, Zone: it.Zone, on: it.CloudID}
		if err := c.removeInterface(ctx, nic); err != nil && !api.NotFound(err) {
			return err
		}
	}
	return gone(ctx, c, it, resources.ForServer, c.resources().ReadServer(it.CloudID), func() error {
		return c.instances.DeleteServer(&instance.DeleteServerRequest{Zone: scw.Zone(it.Zone), ServerID: it.CloudID}, scw.WithContext(ctx))
	})
}

// removeVolume waits until the volume's server has let go of it.
func (c *Cloud) removeVolume(ctx context.Context, it Item) error {
	if _, err := api.Until(ctx, c.Caller,
		api.Wait{What: "the volume " + it.Name, To: "become free", Limit: resources.ForVolume},
		c.resources().ReadVolume(it.CloudID),
		func(v *block.Volume) api.Verdict {
			return api.Verdict{Done: v.Status == block.VolumeStatusAvailable || v.Status == block.VolumeStatusError, Status: string(v.Status)}
		}); err != nil {
		return err
	}
	return gone(ctx, c, it, resources.ForVolume, c.resources().ReadVolume(it.CloudID), func() error {
		return c.blocks.DeleteVolume(&block.DeleteVolumeRequest{Zone: scw.Zone(it.Zone), VolumeID: it.CloudID}, scw.WithContext(ctx))
	})
}

// removeBalancer takes backends, frontends and attachments along. A public
// address stays, unless it is known to have come with the load balancer.
func (c *Cloud) removeBalancer(ctx context.Context, it Item) error {
	return gone(ctx, c, it, resources.ForLB, c.resources().ReadBalancer(scw.Zone(it.Zone), it.CloudID), func() error {
		return c.balancers.DeleteLB(&lb.ZonedAPIDeleteLBRequest{Zone: scw.Zone(it.Zone), LBID: it.CloudID, ReleaseIP: it.releases}, scw.WithContext(ctx))
	})
}

func (c *Cloud) removeGatewayNetwork(ctx context.Context, it Item) error {
	// A gateway that is itself being deleted takes its networks along.
	if _, err := api.Until(ctx, c.Caller,
		api.Wait{What: "the gateway " + it.on, To: "finish its last change", Limit: resources.ForGateway},
		c.resources().ReadGateway(scw.Zone(it.Zone), it.on),
		func(g *vpcgw.Gateway) api.Verdict {
			v := resources.GatewayVerdict(g)
			v.Done = v.Done || g.Status == vpcgw.GatewayStatusFailed || g.Status == vpcgw.GatewayStatusStopped
			return v
		}); err != nil {
		return err
	}
	return gone(ctx, c, it, resources.ForGateway, c.resources().ReadGatewayNetwork(it.CloudID), func() error {
		return errOf(c.gateways.DeleteGatewayNetwork(&vpcgw.DeleteGatewayNetworkRequest{Zone: scw.Zone(it.Zone), GatewayNetworkID: it.CloudID},
			scw.WithContext(ctx)))
	})
}

// removeGateway leaves the gateway's address, which has a step of its own.
func (c *Cloud) removeGateway(ctx context.Context, it Item) error {
	return gone(ctx, c, it, resources.ForGateway, c.resources().ReadGateway(scw.Zone(it.Zone), it.CloudID), func() error {
		return errOf(c.gateways.DeleteGateway(&vpcgw.DeleteGatewayRequest{Zone: scw.Zone(it.Zone), GatewayID: it.CloudID, DeleteIP: false},
			scw.WithContext(ctx)))
	})
}

// releaseAddress waits until IPAM, which lags, no longer shows a user of the
// address: releasing one that is in use is refused. An interface without a server
// would use it for ever.
func (c *Cloud) releaseAddress(ctx context.Context, it Item) error {
	_, node, _ := strings.Cut(it.Step, "/")
	c.freeOfOrphan(ctx, node, it.CloudID)
	if err := awaitUnused(ctx, c, it); err != nil {
		return err
	}
	return c.resources().Freed(ctx, func() error {
		return c.ipam.ReleaseIP(&ipam.ReleaseIPRequest{Region: c.Region, IPID: it.CloudID}, scw.WithContext(ctx))
	})
}

// awaitUnused waits until IPAM shows no user of an address.
func awaitUnused(ctx context.Context, c *Cloud, it Item) error {
	_, err := api.Until(ctx, c.Caller,
		api.Wait{What: "the address " + it.Name, To: "become free", Limit: resources.ForFree},
		func(ctx context.Context) (*ipam.IP, error) {
			return c.ipam.GetIP(&ipam.GetIPRequest{Region: c.Region, IPID: it.CloudID}, scw.WithContext(ctx))
		},
		func(ip *ipam.IP) api.Verdict {
			return api.Verdict{Done: ip.Resource == nil || ip.Resource.ID == "", Status: "used by " + holder(ip)}
		})
	return err
}

// removeInterface detaches an interface from its server, if it has one, and
// deletes it. The older call does both at once; the newer ones refuse to delete
// what is attached. Whatever is left after the first is deleted by the second.
func (c *Cloud) removeInterface(ctx context.Context, it Item) error {
	zone, with := scw.Zone(it.Zone), scw.WithContext(ctx)
	read := func(ctx context.Context) (*instancev2.PrivateNetworkInterface, error) {
		return c.nics.GetPrivateNetworkInterface(
			&instancev2.GetPrivateNetworkInterfaceRequest{Zone: zone, PrivateNetworkInterfaceID: it.CloudID}, scw.WithContext(ctx))
	}
	return gone(ctx, c, it, resources.ForNIC, read, func() error {
		if it.on != "" {
			err := c.instances.DeletePrivateNIC(&instance.DeletePrivateNICRequest{Zone: zone, ServerID: it.on, PrivateNicID: it.CloudID}, with)
			if err != nil && !api.NotFound(err) {
				return err
			}
		}
		err := c.nics.DeletePrivateNetworkInterface(
			&instancev2.DeletePrivateNetworkInterfaceRequest{Zone: zone, PrivateNetworkInterfaceID: it.CloudID}, with)
		if err == nil || api.NotFound(err) || !api.InUse(err) && api.StatusOf(err) != 412 {
			return err
		}
		return errOf(c.nics.DetachAndDeletePrivateNetworkInterface(
			&instancev2.DetachAndDeletePrivateNetworkInterfaceRequest{Zone: zone, PrivateNetworkInterfaceID: it.CloudID}, with))
	})
}

// gone deletes something and waits until it cannot be found any more. A thing
// that is already being deleted may refuse a second deletion as busy; waiting
// is then all there is to do.
func gone[T any](
	ctx context.Context, c *Cloud, it Item, limit time.Duration, read func(context.Context) (T, error), remove func() error,
) error {
	if err := c.resources().Freed(ctx, remove); err != nil {
		return err
	}
	return errOf(api.Until(ctx, c.Caller,
		api.Wait{What: fmt.Sprintf("the %s %s", it.Kind, it.Name), To: "disappear", Limit: limit, Gone: true},
		read, func(T) api.Verdict { return api.Verdict{Status: "still there"} }))
}
