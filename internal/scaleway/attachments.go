package scaleway

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/scaleway/scaleway-sdk-go/api/block/v1"
	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"
)

// Attachments reads which servers have the cluster's volumes, and which ones are behind its load balancers.
type Attachments struct {
	Cloud     *Cloud
	Inventory *Inventory
}

// BlockVolume is a volume of the project that is not the disk of a node.
type BlockVolume struct {
	ID, Name, Zone string
	Size           int64
	Created        time.Time
	Detached       time.Time // from its last server; zero if Scaleway does not say

	Server   string // the ID of the server that has it, if any
	Node     string // the name of that server's node, if it is the estate's
	OfDriver bool   // the estate's storage driver has named it

	read *block.Volume
}

// Parent returns the ID of the snapshot from which the volume was created, if any.
func (v BlockVolume) Parent() string { return orZero(v.read.ParentSnapshotID) }

// DetachCommand returns the command with which a person takes the volume from its server.
func (v BlockVolume) DetachCommand() advice.Command {
	return advice.Command{"scw", "instance", "server", "detach-volume", "server-id=" + v.Server, "volume-id=" + v.ID,
		"zone=" + v.Zone}
}

// Volumes reads those in the estate's zones, by their IDs.
func (a Attachments) Volumes(ctx context.Context) (map[string]BlockVolume, error) {
	zones := a.Cloud.used()
	for _, server := range a.Inventory.servers() { // the file may lack a worker
		if zone := scw.Zone(server.Zone); !slices.Contains(zones, zone) && !a.Cloud.leavesOut(zone) {
			zones = append(zones, zone)
		}
	}

	all, err := across(ctx, a.Cloud, zones, (*resources.Client).ListVolumes)
	if err != nil {
		return nil, a.Cloud.CannotTell("could not list the volumes", err)
	}
	return a.describe(all), nil
}

// ListedVolumes returns those that a whole inventory has read. It makes no call.
func (a Attachments) ListedVolumes() map[string]BlockVolume {
	if a.Inventory.listings == nil || a.Inventory.listings.remains == nil {
		return nil
	}
	return a.describe(a.Inventory.listings.remains.volumes)
}

func (a Attachments) describe(all []*block.Volume) map[string]BlockVolume {
	servers := a.Inventory.servers()
	byID := map[string]BlockVolume{}
	for _, v := range all {
		found := BlockVolume{ID: v.ID, Name: v.Name, Zone: string(v.Zone), Size: int64(v.Size), read: v,
			Created: orZero(v.CreatedAt), Detached: orZero(v.LastDetachedAt),
			Server: resources.ServerOf(v), OfDriver: strings.HasPrefix(v.Name, a.Cloud.estate.Name+"-pvc-")}
		if server, isOwn := servers[found.Server]; isOwn {
			found.Node = nodeOf(server.Step)
		}
		if !api.Leaving(string(v.Status)) {
			byID[v.ID] = found
		}
	}

	for _, it := range a.Inventory.Items {
		if it.Kind == blueprint.KindVolume {
			delete(byID, it.CloudID)
		}
	}
	return byID
}

// ServerIsOff says whether the server of a volume certainly writes nothing.
func (a Attachments) ServerIsOff(ctx context.Context, v BlockVolume) bool {
	s, err := a.Cloud.in(v.read.Zone).resources().ReadServer(v.Server)(ctx)
	return err == nil && (s.State == stopped || s.State == standby)
}

// Detach takes a volume from the server that had it when it was read, and from no other one. It tries only once and
// does not wait, so that the caller can check before each try that no pod has the volume.
func (a Attachments) Detach(ctx context.Context, v BlockVolume) error {
	if slices.ContainsFunc(v.read.References, func(r *block.Reference) bool {
		return r.Status == block.ReferenceStatusDetaching
	}) {
		return nil
	}

	request := &instance.DetachServerVolumeRequest{Zone: v.read.Zone, ServerID: v.Server, VolumeID: v.ID}
	return errOf(a.Cloud.instances.DetachServerVolume(request, scw.WithContext(ctx)))
}

// BackendServers lists the addresses behind the load balancer ZONE/ID. One that is gone has none.
func (a Attachments) BackendServers(ctx context.Context, handle string) (all []string, err error) {
	zone, id, _ := strings.Cut(handle, "/")
	if !slices.Contains(a.Cloud.all(), scw.Zone(zone)) || !uuid.MatchString(id) {
		return nil, nil
	}

	backends, err := a.Cloud.in(scw.Zone(zone)).resources().ListBackends(ctx, id)
	if err != nil && !api.NotFound(err) {
		return nil, a.Cloud.CannotTell("could not read the load balancer "+id, err)
	}
	for _, b := range backends {
		all = append(all, b.Pool...)
	}
	slices.Sort(all)
	return slices.Compact(all), nil
}
