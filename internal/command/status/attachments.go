package status

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"
	"time"

	storage "k8s.io/api/storage/v1"

	"bastide/internal/addons"
	"bastide/internal/kube"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
)

// forAttachment is how long the driver gets for a new attachment. Scaleway's volumes were also read a moment earlier.
const forAttachment = 2 * time.Minute

func listAttachments(ctx context.Context, api *kube.Client) ([]storage.VolumeAttachment, error) {
	return api.List[storage.VolumeAttachment](ctx)
}

// stuckVolume is a volume that cannot be attached to the node of its pod.
type stuckVolume struct {
	problem.Problem
	node string // whose failure would explain it
}

// findStuck compares the VolumeAttachments with Scaleway. It skips deleted volumes, which are a separate problem.
func findStuck(
	all []storage.VolumeAttachment, uses []addons.Use, volumes map[string]scaleway.BlockVolume, now time.Time,
) (stuck []stuckVolume) {
	for _, a := range all {
		var volumeName string
		if name := a.Spec.Source.PersistentVolumeName; name != nil {
			volumeName = *name
		}
		at := slices.IndexFunc(uses, func(u addons.Use) bool {
			return u.Kind == blueprint.KindClusterVolume && u.Name == volumeName
		})
		if at < 0 {
			continue
		}

		v, exists := volumes[uses[at].Handle.ID()]
		if !exists {
			continue
		}

		changed := cmp.Or(a.DeletionTimestamp, &a.CreationTimestamp)
		overdue := now.Sub(changed.Time) > forAttachment
		refused := a.Status.AttachError != nil && strings.Contains(a.Status.AttachError.Message, "attached to another node")
		if !overdue && !refused {
			continue
		}

		if p := attachmentProblem(a, uses[at], v); p.Why != "" {
			stuck = append(stuck, stuckVolume{Problem: p, node: cmp.Or(v.Node, a.Spec.NodeName)})
		}
	}
	return stuck
}

// attachmentProblem describes what is wrong with an attachment. If nothing is, the problem's Why is empty.
func attachmentProblem(a storage.VolumeAttachment, u addons.Use, v scaleway.BlockVolume) problem.Problem {
	subject := "the volume of " + cmp.Or(path.Join(u.Namespace, u.Claim), u.Name)
	p := problem.Problem{Cause: problem.VolumeStuck, Subject: subject,
		What:   subject + " is not attached to " + a.Spec.NodeName,
		Advice: advice.Run(advice.Kubectl("describe", "volumeattachment", a.Name), "shows the storage driver's last attempt")}

	switch {
	case a.Status.DetachError != nil:
		p.What = subject + " is not detached from " + a.Spec.NodeName
		p.Why = oneLine(a.Status.DetachError.Message)
	case a.DeletionTimestamp != nil, v.Node == a.Spec.NodeName: // it is being detached, or is at the right node
	case v.Server != "":
		holder := cmp.Or(v.Node, "the server "+v.Server)
		p.Why = "Scaleway reports it as attached to " + holder
		p.Advice = advice.Sayf("make sure that nothing on %s still writes to it, as after a reboot, and then run `%s`",
			holder, v.DetachCommand())
	case a.Status.AttachError != nil:
		p.Why = oneLine(a.Status.AttachError.Message)
	}
	return p
}

func (j *judge) stuckVolumes() {
	for _, v := range j.stuck {
		j.add(ranked(rankRest, v.Problem), j.down[v.node], j.unready[v.node])
	}
}
