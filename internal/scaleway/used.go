package scaleway

import (
	"context"
	"slices"
	"strings"

	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"

	"github.com/scaleway/scaleway-sdk-go/api/block/v1"
	"github.com/scaleway/scaleway-sdk-go/api/lb/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"
)

// Deleted says whether Scaleway has no load balancer, address, volume or snapshot of a cluster with this handle,
// ZONE/ID. It asks by the ID for what the inventory lacks: that may be in another project or zone, or newer than the
// inventory. A handle without a zone never counts as deleted, because the zone is then the default of another program's
// key.
func (c *Cloud) Deleted(ctx context.Context, inv *Inventory, kind blueprint.Kind, handle string) (bool, error) {
	place, id, _ := strings.Cut(handle, "/")
	zone := scw.Zone(place)
	if region := scw.Region(place); region.Exists() && kind == blueprint.KindClusterBalancer {
		// as older cloud controllers wrote it
		zone += "-1"
	}
	if !zone.Exists() || !uuid.MatchString(id) ||
		slices.ContainsFunc(inv.Items, func(it Item) bool { return it.CloudID == id }) {
		return false, nil
	}
	if c.estate.Lost(string(zone)) {
		return true, nil
	}
	var err error
	with := scw.WithContext(ctx)
	switch kind {
	case blueprint.KindClusterBalancer:
		_, err = c.resources().ReadBalancer(zone, id)(ctx)
	case blueprint.KindClusterAddress:
		_, err = c.balancers.GetIP(&lb.ZonedAPIGetIPRequest{Zone: zone, IPID: id}, with)
	case blueprint.KindClusterVolume:
		_, err = c.blocks.GetVolume(&block.GetVolumeRequest{Zone: zone, VolumeID: id}, with)
	case blueprint.KindClusterSnapshot:
		_, err = c.blocks.GetSnapshot(&block.GetSnapshotRequest{Zone: zone, SnapshotID: id}, with)
	}
	if err == nil || api.NotFound(err) {
		return err != nil, nil
	}
	return false, c.in(zone).CannotTell("could not read "+called(string(kind), "", id, string(zone)), err)
}

// Used lists the resources at Scaleway that a running cluster uses. doctor offers to delete none of it.
type Used struct {
	Names   []string // IDs and addresses
	Unasked bool     // the cluster could not be asked
}

func (u Used) has(names ...string) bool {
	return slices.ContainsFunc(names, func(name string) bool { return slices.Contains(u.Names, name) })
}

// deletion returns the advice to delete a resource, unless the cluster could not be asked whether it uses it.
func (u Used) deletion(do advice.Advice) advice.Advice {
	if u.Unasked {
		return advice.Say("keep it for now: the cluster could not be asked whether it uses it; " +
			"run doctor again when Kubernetes answers")
	}
	return do
}
