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

	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"
)

// nodeDisks are the volumes of one node. They have one key, because Talos has one UUID.
type nodeDisks []*block.Volume

// keyOf is the ID of the server from which a volume's key is made; empty if its tags have none.
func keyOf(v *block.Volume) string {
	for _, tag := range v.Tags {
		if id, ok := strings.CutPrefix(tag, blueprint.TagKeyServer); ok && uuid.MatchString(id) {
			return strings.ToLower(id)
		}
	}
	return ""
}

func isSystem(v *block.Volume) bool {
	step := stepOf(v.Tags)
	return step == blueprint.ID(blueprint.KindVolume, nodeOf(step))
}

// system returns the volume that Talos boots from, or nil if it is gone.
func (ds nodeDisks) system() *block.Volume {
	if i := slices.IndexFunc(ds, isSystem); i >= 0 {
		return ds[i]
	}
	return nil
}

// key is the ID of the server from which the disks' key is made. The tag of the system volume comes first, because that
// volume decides which UUID Talos has.
func (ds nodeDisks) key() (id string) {
	for _, v := range ds {
		if key := keyOf(v); key != "" && (id == "" || isSystem(v)) {
			id = key
		}
	}
	return id
}

// keyOnDisk says that unlock has written the ID of the key to the system volume, so any server can open the disks.
func (ds nodeDisks) keyOnDisk() bool {
	return ds.system() != nil && slices.Contains(ds.system().Tags, blueprint.TagKeyOnDisk)
}

// locked says that a new server cannot open the disks as they are.
func (ds nodeDisks) locked() bool { return ds.key() != "" && !ds.keyOnDisk() }

// encrypts says whether Talos encrypts a volume. The configuration on the system disk decides for a second
// volume too, also if that is newer.
func (ds nodeDisks) encrypts(v *block.Volume) bool {
	return slices.ContainsFunc([]*block.Volume{v, cmp.Or(ds.system(), v)}, func(v *block.Volume) bool {
		return keyOf(v) != "" || slices.Contains(v.Tags, blueprint.TagEncrypted)
	})
}

// unknownKey says that a volume got its key from a server that it has left, and that no tag has that server's ID.
func (ds nodeDisks) unknownKey(v *block.Volume) bool {
	return ds.key() == "" && slices.Contains(v.Tags, blueprint.TagEncrypted) &&
		!slices.Contains(v.Tags, blueprint.TagKeyServer+blueprint.NoKeyYet)
}

// untagged says that a volume of a server lacks the ID of its key, and that the ID is known. A volume that was
// detached before the server existed has the key of an earlier one.
func (ds nodeDisks) untagged(v *block.Volume, s *instance.Server) bool {
	older := func(v *block.Volume) bool {
		return ds.unknownKey(v) && v.LastDetachedAt != nil && v.LastDetachedAt.Before(orZero(s.CreationDate))
	}
	return ds.encrypts(v) && keyOf(v) == "" && !slices.ContainsFunc(ds, older)
}

// withKey replaces the tag that names the server of the key.
func withKey(tags []string, id string) []string {
	others := slices.DeleteFunc(slices.Clone(tags), func(tag string) bool {
		return strings.HasPrefix(tag, blueprint.TagKeyServer)
	})
	return append(others, blueprint.TagKeyServer+id)
}

// tagCommand is how a person gives a volume the ID of its key.
func (c retagger) tagCommand(v *block.Volume) advice.Command {
	return c.retagCommand(Item{Kind: blueprint.KindVolume, CloudID: v.ID, Zone: string(v.Zone)}, withKey(v.Tags, "OLD_ID"))
}

// whereOldID says how a person finds the ID of a deleted server.
const whereOldID = "Scaleway's Audit Trail, the node's providerID in Kubernetes or in an etcd snapshot, " +
	"and an old `bastide status -o json` have it; if the node's systemUUID in Kubernetes differs from it, use that"

// volumeKeys notes on each volume of a node what its tags say about its key.
func (r *reader) volumeKeys() {
	nodes := map[string]nodeDisks{}
	items := map[string]*Item{}
	for i, it := range r.inv.Items {
		if at := slices.IndexFunc(r.f.volumes, func(v *block.Volume) bool { return v.ID == it.CloudID }); at >= 0 &&
			it.Kind == blueprint.KindVolume &&
			it.Step != "" && !it.Second {
			nodes[nodeOf(it.Step)] = append(nodes[nodeOf(it.Step)], r.f.volumes[at])
			items[it.CloudID] = &r.inv.Items[i]
		}
	}
	for node, disks := range nodes {
		at := slices.IndexFunc(r.f.servers, func(s *instance.Server) bool { return r.ours(s.Tags, serverStep(node)) })
		for _, v := range disks {
			it := items[v.ID]
			spec := it.Spec.(blueprint.Volume)
			spec.Used = v.LastDetachedAt != nil || r.f.gone[it.on]
			spec.Key.Encrypted = disks.encrypts(v)
			switch {
			case at >= 0:
				s := r.f.servers[at]
				// the start tags it
				unbooted := s.State == stopped && slices.Contains(v.Tags, blueprint.TagKeyServer+blueprint.NoKeyYet)
				spec.Key.Untagged = it.on == s.ID && disks.untagged(v, s) && !unbooted
				if isSystem(v) {
					it.todo = r.keyAdvice(node, disks, s)
				}
			case disks.unknownKey(v) && it.Broken == "" && (r.f.gone[it.on] || (it.on == "" && v.LastDetachedAt != nil)):
				it.Broken = "it is encrypted with the ID of its deleted server, and has no tag with that ID"
				it.remedy = advice.Sayf("find the ID (%s), put it for OLD_ID in `%s`, then run `%s`",
					whereOldID, retagger{r.Cloud}.tagCommand(v), advice.Up())
				if pool, _, _ := r.estate.ParseName(node); pool != estate.ControlPlanePool {
					// for the others, the diagnosis knows what helps
					it.remedy = it.remedy.And(advice.Sayf("if you do not need the node's data: %s", replaceCommand(node)))
				}
			default:
				spec.Key.Locked = disks.locked()
			}
			it.Spec = spec
		}
	}
}

func serverStep(node string) blueprint.Step {
	return blueprint.Step{ID: blueprint.ID(blueprint.KindServer, node)}
}

func replaceCommand(node string) advice.Command {
	return advice.Bastide("node", "replace", advice.Env, node)
}

// keyAdvice is what a person should know about a node whose server is not the first one of its disks.
func (c *Cloud) keyAdvice(node string, disks nodeDisks, s *instance.Server) string {
	switch {
	case disks.keyOnDisk() && c.estate.ControlPlane.Count == 1 && c.estate.Nodes()[0].Name == node:
		return fmt.Sprintf("the system disk of %s has its key in clear, since it lost its first server; for new disks "+
			"with a new key, first grow the control plane to three nodes, and then run `%s`", node, replaceCommand(node))
	case disks.keyOnDisk():
		return fmt.Sprintf(
			"the system disk of %s has its key in clear, since it lost its first server; for new disks with a new key: %s",
			node, replaceCommand(node))
	case disks.locked() && disks.key() != s.ID:
		return fmt.Sprintf(
			"the disks of %s are tagged with the key of another server, %s; if the node does not boot, run `%s`, then up",
			node, disks.key(), c.removal(blueprint.KindServer, s.ID, string(s.Zone)))
	}
	return ""
}

// encrypted says whether one of these steps is an encrypted volume.
func (j job) encrypted(volumes []string) bool {
	return slices.ContainsFunc(volumes, func(step string) bool {
		o, _ := j.known.Get(step)
		v, _ := o.Spec.(blueprint.Volume)
		return v.Key.Encrypted
	})
}

// readDisks reads those of some volumes that are a node's own.
func (c *Cloud) readDisks(ctx context.Context, node string, ids []string) (nodeDisks, error) {
	all, err := api.Each(ctx, ids, func(ctx context.Context, id string) (*block.Volume, error) {
		return c.resources().ReadVolume(id)(ctx)
	})
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(all, func(v *block.Volume) bool {
		return !c.marked(v.Tags) || nodeOf(stepOf(v.Tags)) != node
	}), nil
}

// attachedDisks reads those volumes of a server that are its node's own.
func (c *Cloud) attachedDisks(ctx context.Context, node string, s *instance.Server) (nodeDisks, error) {
	var ids []string
	for _, v := range s.Volumes {
		if v != nil && v.VolumeType == instance.VolumeServerVolumeTypeSbsVolume {
			ids = append(ids, v.ID)
		}
	}
	return c.readDisks(ctx, node, ids)
}

// noteKey tags the encrypted volumes of a node's server with the ID of their key. That is the ID that one of them
// already has, or else the server's own. It never changes an ID. A new volume also gets the others' machine UUID.
func (c *Cloud) noteKey(ctx context.Context, node, server string) error {
	s, err := c.resources().ReadServer(server)(ctx)
	if err != nil || !c.ours(s.Tags, serverStep(node)) {
		return err
	}
	disks, err := c.attachedDisks(ctx, node, s)
	if err != nil {
		return err
	}
	for _, v := range disks {
		if !disks.untagged(v, s) {
			continue
		}
		tags := withKey(withTags(v.Tags, blueprint.TagEncrypted), cmp.Or(disks.key(), s.ID))
		tags = withKeyUUID(tags, disks.keyUUID())
		if err := c.retagVolume(ctx, v, nil, tags); err != nil {
			return err
		}
	}
	return nil
}

// retagVolume replaces the tags of a volume, and its name unless that is nil. It returns when the volume shows them.
func (c *Cloud) retagVolume(ctx context.Context, v *block.Volume, name *string, tags []string) error {
	if err := c.Steady(ctx, resources.ForVolume, func(ctx context.Context) error {
		return c.resources().Repeated(ctx, func(ctx context.Context) error {
			return errOf(c.blocks.UpdateVolume(&block.UpdateVolumeRequest{Zone: v.Zone, VolumeID: v.ID, Name: name, Tags: &tags},
				scw.WithContext(ctx)))
		})
	}); err != nil {
		return err
	}
	return errOf(api.Until(ctx, c.Caller,
		api.Wait{What: "the volume " + v.Name, To: "show its tags", Limit: api.ForVisible}, c.resources().ReadVolume(v.ID),
		func(v *block.Volume) api.Verdict {
			return api.Verdict{Done: len(withTags(v.Tags, tags...)) == len(v.Tags), Status: "without them"}
		}))
}
