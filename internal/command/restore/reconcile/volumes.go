package reconcile

import (
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	storage "k8s.io/api/storage/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"bastide/internal/kube"
	"bastide/internal/kube/reclaim"
	"bastide/internal/outcome/advice"
	"bastide/internal/scaleway"
)

// volume is a volume at Scaleway, with what Kubernetes records about it.
type volume struct {
	scaleway.BlockVolume
	handle  reclaim.Handle
	objects []string // the names of its PersistentVolumes; none if it is newer than the snapshot
	bound   string   // the one with the claim
	claim   string   // NAMESPACE/NAME

	podNodes []string // the nodes of the pods that need it
	awaited  bool     // one of those nodes is ready
	inUse    bool     // the kubelet of its server has not said that it is done with it
}

func (v volume) String() string {
	if v.claim == "" {
		return "the volume " + v.Name
	}
	return "the volume of " + v.claim
}

// hasAttachment reports whether Kubernetes has a VolumeAttachment for the node to which the volume is attached.
func (v volume) hasAttachment(all []storage.VolumeAttachment) bool {
	return slices.ContainsFunc(all, func(a storage.VolumeAttachment) bool {
		return a.Spec.NodeName == v.Node && slices.Contains(v.objects, volumeOf(a))
	})
}

// awaitsDeletedServer reports whether the driver tries to attach the volume to a server that no longer exists. That
// happens if a node gets a new server after etcd was replaced, because a restore corrects only the Nodes of its
// snapshot.
func (v volume) awaitsDeletedServer(all []storage.VolumeAttachment) bool {
	return slices.ContainsFunc(all, func(a storage.VolumeAttachment) bool {
		failure := a.Status.AttachError
		return slices.Contains(v.objects, volumeOf(a)) && failure != nil &&
			strings.Contains(failure.Message, "instance_server") && strings.Contains(failure.Message, "not found")
	})
}

// isAt reports whether a mount point belongs to the volume. The kubelet names a file system's folder after the digest
// of the handle. It names those of pods and raw devices after the PersistentVolume, whose name is also the end of the
// volume's name.
func (v volume) isAt(mountPoint string) bool {
	inKubelet, ok := strings.CutPrefix(mountPoint, "/var/lib/kubelet/")
	if !ok {
		return false
	}

	digest := fmt.Sprintf("%x", sha256.Sum256([]byte(v.handle)))
	return slices.ContainsFunc(strings.Split(inKubelet, "/"), func(part string) bool {
		wasItsName := len(v.objects) == 0 && strings.HasPrefix(part, "pvc-") && strings.HasSuffix(v.Name, part)
		return part == digest || slices.Contains(v.objects, part) || wasItsName
	})
}

func volumeOf(a storage.VolumeAttachment) string {
	if name := a.Spec.Source.PersistentVolumeName; name != nil {
		return *name
	}
	return ""
}

// moveVolumes detaches stray volumes: those at a node for which Kubernetes has neither an attachment nor a pod. It
// returns the remaining mismatches.
func (r *Reconciler) moveVolumes(ctx context.Context) (left []mismatch, err error) {
	atScaleway, err := r.cloud.Volumes(ctx) // first, because Kubernetes has an attachment before Scaleway does
	if err != nil {
		return nil, err
	}
	if len(atScaleway) == 0 {
		return nil, nil
	}

	api, err := r.connect()
	if err != nil {
		return nil, err
	}
	defer api.Close()

	state, err := readCluster(ctx, api)
	if err != nil {
		return nil, err
	}

	strays := map[string][]volume{}
	for _, v := range state.volumes(atScaleway, r.dead) {
		switch {
		case v.Node == "" && v.awaited && v.awaitsDeletedServer(state.attachments):
			left = append(left, mismatch{lasting: true,
				text: fmt.Sprintf("%s is not attached, because the storage driver knows an earlier server of %s",
					v, v.podNodes[0]),
				advice: advice.Run(advice.Up(), "registers the new one")})
		case v.Node == "" && v.awaited && r.hasDriver:
			left = append(left, notAttached(v))
		case v.Node == "", v.hasAttachment(state.attachments): // nothing to correct
		case slices.Contains(v.podNodes, v.Node):
			left = append(left, notAttached(v))
			if err := createAttachment(ctx, api, v); err != nil {
				return nil, err
			}
		default:
			strays[v.Node] = append(strays[v.Node], v)
		}
	}

	byNode := make([][]mismatch, len(strays))
	var work sync.WaitGroup
	for i, node := range slices.Sorted(maps.Keys(strays)) {
		work.Go(func() { byNode[i] = r.release(ctx, api, strays[node]) })
	}
	work.Wait()
	return append(slices.Concat(byNode...), left...), nil
}

func notAttached(v volume) mismatch {
	return mismatch{text: fmt.Sprintf("%s is not attached to %s", v, v.podNodes[0]),
		lasting: v.Server != "" && v.Node == "",
		advice:  advice.Run(advice.Kubectl("describe", "volumeattachments"), "shows the driver's errors")}
}

// createAttachment creates the VolumeAttachment for a pod on the node that already has its volume. Kubernetes trusts
// that Node's status and creates none, but the kubelet needs one, under this name.
func createAttachment(ctx context.Context, api *kube.Client, v volume) error {
	a := storage.VolumeAttachment{Spec: storage.VolumeAttachmentSpec{Attacher: reclaim.Driver, NodeName: v.Node,
		Source: storage.VolumeAttachmentSource{PersistentVolumeName: &v.bound}}}
	a.Name = fmt.Sprintf("csi-%x", sha256.Sum256([]byte(string(v.handle)+reclaim.Driver+v.Node)))

	if err := api.Post(ctx, kube.VolumeAttachments.Path(), a); !apierrors.IsAlreadyExists(err) {
		return err
	}
	return nil
}

// release detaches the stray volumes of one server, unless a pod may still write to them.
func (r *Reconciler) release(ctx context.Context, api *kube.Client, strays []volume) (left []mismatch) {
	node := strays[0].Node
	mounts, err := r.node(node).MountPoints(ctx) // an error means that the node does not answer
	silent := err != nil
	isOff := silent && r.cloud.ServerIsOff(ctx, strays[0].BlockVolume)

	for _, v := range strays {
		m := mismatch{text: fmt.Sprintf("%s is still attached to %s", v, node), warning: v.claim == "",
			advice: advice.Sayf("when no pod there uses it, run `%s`", v.DetachCommand())}

		switch {
		case silent && !isOff:
			m.text += ", which does not answer, so a pod may still write to it"
			m.advice = m.advice.And(advice.Sayf("if the node is lost, `%s` frees it",
				advice.Bastide("node", "replace", advice.Env, node)))
			m.lasting = true
			m.final = r.dead.Has(node)
			m.warning = len(v.podNodes) == 0
		case !isOff && (v.inUse || slices.ContainsFunc(mounts, v.isAt)):
			m.text += ", where its old pod has not ended"
		default:
			if err := r.detach(ctx, api, v); err != nil {
				m.text += ": " + err.Error()
			}
		}
		left = append(left, m)
	}
	return left
}

// detach detaches a volume at Scaleway. It checks the attachments once more, because a pod might have been scheduled to
// that node meanwhile.
func (r *Reconciler) detach(ctx context.Context, api *kube.Client, v volume) error {
	attachments, err := api.List[storage.VolumeAttachment](ctx)
	if err != nil {
		return err
	}
	if v.hasAttachment(attachments) {
		return nil
	}

	r.noticeOnce(fmt.Sprintf("detaching %s from %s, where the restored cluster has no pod for it", v, v.Node))
	return r.cloud.Detach(ctx, v.BlockVolume)
}
