package talos

import (
	"context"
	"fmt"

	"github.com/siderolabs/talos/pkg/machinery/constants"
	"github.com/siderolabs/talos/pkg/machinery/resources/block"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/talos/reach"
)

// userVolumes checks the user volumes of a node on Elastic Metal. Only the server knows its disks, and a node runs
// without a volume that finds none.
func (v *verifier) userVolumes(ctx context.Context, s *reach.Session) {
	if v.node.Metal == nil {
		return
	}
	wanted, _ := v.c.renderer.Last(v.node.Name)
	for _, name := range wanted.UserVolumes() {
		// A lost volume has its own advice, which needs an up that passes.
		known := v.c.observed.local.find(v.node.Name, name)
		if known.absent && known.lost() {
			continue
		}
		check := "user volume " + name
		want := block.VolumePhaseReady.String()
		volume, err := reach.ResourceOf[*block.VolumeStatus](ctx, s, constants.UserVolumePrefix+name)
		if err != nil {
			v.unread(check, want, err).Fix = advice.Sayf("run `%s`", advice.Up())
			continue
		}
		spec := volume.TypedSpec()
		have := outcome.And(spec.Phase.String(), s.CleanText(spec.ErrorMessage))
		if spec.Phase == block.VolumePhaseReady {
			have = fmt.Sprintf("%d MiB on %s, %s", spec.Size>>20, spec.ParentLocation, spec.Phase)
		}
		ok := spec.Phase == block.VolumePhaseReady
		fix := advice.Say("correct its diskSelector or minSize: " +
			"Talos takes only an empty disk, or free room on one with a GPT")
		for _, local := range v.node.LocalVolumes() {
			if local.UserVolume() != name {
				continue
			}
			fix = advice.Sayf("Talos takes only an empty disk, or free room on one with a GPT; this writes the "+
				"system disk again, and names the other disks with data: `%s`; to lose that data, "+
				"add --erase-disk with a disk's ID",
				advice.Up("--reinstall", v.node.Name))
			if known.absent && known.sealed {
				fix = advice.Sayf("run `%s`, which lets Talos create it again, empty", advice.Up())
			}
			if ok && estate.Size(spec.Size) < local.Size-local.Size/100 { // partitions are aligned
				ok = false
				want = local.Size.String()
				fix = advice.Say("the disk has an older partition of that name, so give the volume another name")
			}
		}
		v.add(check, ok, want, have, fix).passing = spec.ErrorMessage == "" && spec.Phase != block.VolumePhaseReady
	}
}
