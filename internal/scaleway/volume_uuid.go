package scaleway

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/scaleway/scaleway-sdk-go/api/block/v1"
	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
)

// TagKeyUUID stores the machine UUID from which a volume's key is derived, if that is not the ID in
// blueprint.TagKeyServer.
const TagKeyUUID = "bastide:key-uuid="

// keyUUID returns the recorded machine UUID, or nothing. As for key, the system volume comes first.
func (ds nodeDisks) keyUUID() (id string) {
	for _, v := range ds {
		own := tagged(v.Tags, TagKeyUUID)
		if own != "" && (id == "" || isSystem(v)) {
			id = own
		}
	}
	return id
}

// possibleKeys lists the UUIDs that might open the disks, the likeliest first. The server's ID is always among them,
// because that is the tag which tagCommand corrects.
func (ds nodeDisks) possibleKeys() []string {
	if id := ds.keyUUID(); id != "" {
		return []string{id, ds.key()}
	}
	return []string{ds.key()}
}

// withKeyUUID replaces the tag with the machine UUID. An empty UUID removes it.
func withKeyUUID(tags []string, id string) []string {
	others := slices.DeleteFunc(slices.Clone(tags), func(tag string) bool { return strings.HasPrefix(tag, TagKeyUUID) })
	if id == "" {
		return others
	}
	return append(others, TagKeyUUID+id)
}

// DiskKeys records the machine UUIDs from which nodes derive the keys of their disks.
type DiskKeys struct{ Cloud *Cloud }

// RecordedUUIDs returns the machine UUIDs that the estate's volumes are tagged with, by node.
func (k DiskKeys) RecordedUUIDs(ctx context.Context) (map[string]string, error) {
	c := k.Cloud
	nodes := map[string]nodeDisks{}
	for _, zone := range c.used() {
		volumes, err := c.in(zone).resources().ListVolumes(ctx, c.markTags())
		if err != nil {
			return nil, c.Failed("could not read the tags of the nodes' volumes", err)
		}
		for _, v := range volumes {
			node := nodeOf(stepOf(v.Tags))
			if c.marked(v.Tags) && node != "" {
				nodes[node] = append(nodes[node], v)
			}
		}
	}

	recorded := map[string]string{}
	for node, disks := range nodes {
		if id := disks.keyUUID(); id != "" {
			recorded[node] = id
		}
	}
	return recorded, nil
}

// RecordUUID tags a node's volumes with its machine UUID, and returns when all of them show the tag. It never
// replaces another UUID, because that one might be the key of their data.
func (k DiskKeys) RecordUUID(ctx context.Context, node string, server plan.Observed, id string) error {
	c := k.Cloud.in(scw.Zone(server.Zone))
	if err := recordUUID(ctx, c, node, server.CloudID, id); err != nil {
		return c.Failed("could not record the disk encryption key of "+node, err)
	}
	return nil
}

func recordUUID(ctx context.Context, c *Cloud, node, server, id string) error {
	s, err := c.resources().ReadServer(server)(ctx)
	if err != nil {
		return err
	}
	disks, err := c.attachedDisks(ctx, node, s)
	if err != nil {
		return err
	}
	if disks.system() == nil {
		return fmt.Errorf("its server has no volume with the tag %s%s", blueprint.TagStep,
			blueprint.ID(blueprint.KindVolume, node))
	}
	if other := disks.keyUUID(); other != "" && other != id {
		return fmt.Errorf("its volumes are tagged with another machine UUID, %s", other)
	}

	for _, v := range disks {
		if hasKeyTags(v, id) {
			continue
		}
		first := cmp.Or(keyOf(v), disks.key(), s.ID)
		tags := withKeyUUID(withKey(v.Tags, first), id)
		if err := c.retagVolume(ctx, v, nil, tags); err != nil {
			return err
		}
	}
	return nil
}

func hasKeyTags(v *block.Volume, id string) bool {
	return keyOf(v) != "" && tagged(v.Tags, TagKeyUUID) == id
}

// PowerCycle powers a node's server off, so that it gives up its hardware, and starts it again. If a kill leaves it
// off, the next plan starts it.
func (k DiskKeys) PowerCycle(ctx context.Context, node string, server plan.Observed) error {
	c := k.Cloud.in(scw.Zone(server.Zone))
	for _, goal := range []instance.ServerState{stopped, running} {
		// The server was in this state a moment ago, so a late reading could make the action seem done.
		if err := api.Sleep(ctx, c.Pace.Settle); err != nil {
			return err
		}
		if _, err := c.power(ctx, node, server.CloudID, goal); err != nil {
			return c.Failed("could not power the server "+node+" off and on", err)
		}
	}
	return nil
}
