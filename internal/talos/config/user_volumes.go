package config

import (
	"slices"
	"strings"

	documents "github.com/siderolabs/talos/pkg/machinery/config/config"
	"github.com/siderolabs/talos/pkg/machinery/config/types/k8s"

	"bastide/internal/estate"
)

// UserVolumesAnnotation is on the Node of a machine to which a patch gives user volumes. Talos keeps it in step with
// the running configuration, so it still tells when the machine is dead and the patch has left the file.
const UserVolumesAnnotation = "bastide/user-volumes"

// annotateUserVolumes adds that annotation. Local volumes need none, because their PersistentVolumes name the node.
func (r rules) annotateUserVolumes(d draft) (draft, error) {
	ofPatch := func(v documents.UserVolumeConfig) bool { return !strings.HasPrefix(v.Name(), estate.LocalVolumePrefix) }
	hasSome := slices.ContainsFunc(d.UserVolumeConfigs(), ofPatch) ||
		len(d.RawVolumeConfigs())+len(d.ExistingVolumeConfigs()) > 0
	if d.invalid != nil || !hasSome {
		return d, nil
	}

	p := d.Clone()
	annotations := &p.RawV1Alpha1().MachineConfig.MachineNodeAnnotations //nolint:staticcheck // up to Talos 1.13
	for _, document := range p.Documents() {
		if node, is := document.(*k8s.KubeNodeConfigV1Alpha1); is {
			annotations = &node.AnnotationsConfig
		}
	}
	if *annotations == nil {
		*annotations = map[string]string{}
	}
	(*annotations)[UserVolumesAnnotation] = "true"
	return r.draft(p, "the environment file", nil)
}
