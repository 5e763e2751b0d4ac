package talos

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/api/machine"
	blockpb "github.com/siderolabs/talos/pkg/machinery/api/resource/definitions/block"
	"github.com/siderolabs/talos/pkg/machinery/cel/celenv"
	"github.com/siderolabs/talos/pkg/machinery/constants"
	"github.com/siderolabs/talos/pkg/machinery/proto"
	"github.com/siderolabs/talos/pkg/machinery/resources/block"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/talos/config"
)

// wipeable names the partitions that a reset of a node deletes. It refuses if Talos could create one of
// them again on another disk: Talos takes the first one that matches and has no file system, and a raw
// volume of a pod has none.
func (c *Cluster) wipeable(ctx context.Context, s *session, n estate.Node) (labels []string, err error) {
	unread := func(err error) error {
		return outcome.CannotTell(n.Name+" was not reset", "its disks could not be read",
			"run the command again").Because(s.clean(err))
	}
	have, err := s.configurations(ctx)
	if err != nil {
		return nil, unread(err)
	}
	volumes, err := config.DataVolumes(have.active)
	if err != nil {
		return nil, unread(err)
	}
	for _, v := range volumes {
		own, err := s.diskOf(ctx, v, len(volumes) > 1)
		if err != nil {
			return nil, unread(err)
		}
		if own != "" || v.Name == constants.EphemeralPartitionLabel { // Talos refuses to wipe what it could not create
			labels = append(labels, v.Name)
		}
		if v.OnSystem || n.Metal != nil { // no volume is attached to Elastic Metal
			continue
		}
		disks, err := s.candidates(ctx, v, own)
		if err != nil {
			return nil, unread(err)
		}
		if len(disks) > 1 {
			return nil,
				c.refuseOverwrite(n, v.Name, slices.DeleteFunc(disks, func(d *block.DiskSpec) bool { return d.DevPath == own }))
		}
	}
	return labels, nil
}

// mayWipe refuses early what wipeable would refuse. A node that does not answer now is asked again before its reset.
func (c *Cluster) mayWipe(ctx context.Context, n estate.Node) error {
	s, err := c.open(n)
	if err != nil {
		return err
	}
	defer s.close()
	if _, err := c.wipeable(ctx, s, n); outcome.CodeOf(err) == outcome.Refused {
		return err
	}
	return nil
}

// diskOf is the disk that has a volume now; empty if none has, or if that does not matter.
func (s *session) diskOf(ctx context.Context, v config.DataVolume, several bool) (string, error) {
	if v.OnSystem && !several {
		return "", nil
	}
	all, err := resourcesOf[*block.VolumeStatus](ctx, s)
	if status, found := all.Find(func(r *block.VolumeStatus) bool { return r.Metadata().ID() == v.Name }); found {
		return status.TypedSpec().ParentLocation, nil
	}
	return "", err
}

// candidates are the disks on which Talos may create a volume.
func (s *session) candidates(ctx context.Context, v config.DataVolume, own string) ([]*block.DiskSpec, error) {
	disks, err := resourcesOf[*block.Disk](ctx, s)
	if err != nil || disks.Len() < 2 {
		return nil, err
	}
	system, err := s.systemDisk(ctx)
	if err != nil {
		return nil, err
	}
	contents, err := resourcesOf[*block.DiscoveredVolume](ctx, s)
	if err != nil {
		return nil, err
	}
	var out []*block.DiskSpec
	for disk := range disks.All() {
		spec := disk.TypedSpec()
		locator := &blockpb.DiskSpec{}
		if err := proto.ResourceSpecToProto(disk, locator); err != nil {
			return nil, err
		}
		matches, err := v.Selector.EvalBool(celenv.DiskLocator(),
			map[string]any{"disk": locator, "system_disk": spec.DevPath == system})
		if err != nil {
			return nil, err
		}
		_, formatted := contents.Find(func(r *block.DiscoveredVolume) bool {
			has := r.TypedSpec()
			return has.DevPath == spec.DevPath && has.Name != "" && has.Name != "gpt"
		})
		if spec.DevPath == own || matches && !formatted && !spec.Readonly && spec.DevPath != system {
			out = append(out, spec)
		}
	}
	return out, nil
}

// refuseOverwrite is the refusal of a reset after which Talos could create a volume on one of these other disks.
func (c *Cluster) refuseOverwrite(n estate.Node, volume string, disks []*block.DiskSpec) error {
	var names []string
	for _, d := range disks {
		names = append(names, fmt.Sprintf("%s (%d GB)", d.DevPath, d.Size/1e9))
	}
	do := advice.Say("detach that volume from the server in the Scaleway console, then run the command again")
	if n.Role == estate.RoleWorker {
		do = do.And(advice.Sayf("or replace the node, which keeps such volumes: %s",
			advice.Bastide("node", "replace", advice.Env, n.Name)))
	}
	return outcome.Refuse(n.Name+" was not reset: Talos could overwrite another volume",
		fmt.Sprintf("it creates %s again on the first disk that fits, and %s fits too", volume, strings.Join(names, ", ")),
		do)
}

// wipe deletes partitions of the node, and reboots it. Its configuration and user volumes stay.
func (s *session) wipe(ctx context.Context, labels []string) error {
	ctx, cancel := context.WithTimeout(ctx, s.limits.Send)
	defer cancel()
	request := &machine.ResetRequest{Reboot: true}
	for _, label := range labels {
		request.SystemPartitionsToWipe = append(request.SystemPartitionsToWipe,
			&machine.ResetPartitionSpec{Label: label, Wipe: true})
	}
	_, err := s.machine.Reset(ctx, request)
	return s.clean(err)
}

// resetCommand is the command of talosctl that deletes etcd's data on a node.
func (c *Cluster) resetCommand(node string) advice.Command {
	labels := constants.EphemeralPartitionLabel
	wanted, _ := c.renderer.Last(node)
	text := wanted.Bytes()
	i := slices.IndexFunc(c.observed.sights, func(s sight) bool { return s.node.Name == node && s.texts.active != nil })
	if i >= 0 {
		text = c.observed.sights[i].texts.active
	}
	volumes, _ := config.DataVolumes(text)
	if slices.ContainsFunc(volumes, func(v config.DataVolume) bool { return v.Name == constants.EtcdDataVolumeID }) {
		labels += "," + constants.EtcdDataVolumeID
	}
	return c.talosctl(node, "reset", "--graceful=false", "--reboot", "--system-labels-to-wipe="+labels)
}
