package talos

import (
	"context"
	"fmt"

	"github.com/siderolabs/talos/pkg/machinery/constants"
	"github.com/siderolabs/talos/pkg/machinery/resources/block"
)

// userVolumes checks those on Elastic Metal. Only the server knows its disks, and a node runs without a
// volume that finds none.
func (v *verifier) userVolumes(ctx context.Context, s *session) {
	if v.node.Metal == nil {
		return
	}
	wanted, _ := v.c.renderer.Last(v.node.Name)
	for _, name := range wanted.UserVolumes() {
		check, want := "user volume "+name, block.VolumePhaseReady.String()
		volume, err := resourceOf[*block.VolumeStatus](ctx, s, constants.UserVolumePrefix+name)
		if err != nil {
			v.unread(check, want, err).Fix = "run `bastide up`"
			continue
		}
		spec := volume.TypedSpec()
		have := and(spec.Phase.String(), s.cleanText(spec.ErrorMessage))
		if spec.Phase == block.VolumePhaseReady {
			have = fmt.Sprintf("%d MiB on %s, %s", spec.Size>>20, spec.ParentLocation, spec.Phase)
		}
		v.add(check, spec.Phase == block.VolumePhaseReady, want, have,
			"correct its diskSelector or minSize: Talos takes only an empty disk, or free room on one with a GPT").passing = spec.ErrorMessage == ""
	}
}
