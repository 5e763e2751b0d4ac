package node

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"syscall"

	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"

	"bastide/internal/sim/kube"
)

// podFolder is what a kubelet keeps of a pod on the node's disk. It outlives a power loss.
type podFolder string

func (k *kubelet) folderOf(pod types.UID) podFolder {
	return podFolder(k.node.varPath(filepath.Join("lib/kubelet/pods", string(pod))))
}

// subPath fails if an entry of a volume was ever missing when a container started. A kubelet then creates a directory
// in its place, and never replaces that.
func (f podFolder) subPath(volume, entry string, exists bool) error {
	dir := filepath.Join(string(f), "subpaths", volume, entry)
	if !exists {
		return errors.Join(syscall.EISDIR, os.MkdirAll(dir, 0o700))
	}
	if _, err := os.Stat(dir); err == nil {
		return syscall.EISDIR
	}
	return nil
}

// errMountTaken stands for a race of the real kubelet. It unmounts the old volume and mounts the new one at the same
// path, in any order, and the driver unmounts by path alone.
var errMountTaken = errors.New("a real kubelet can unmount it under the pod")

var errNoDevice = errors.New("the volume is not attached to this server")

const failedMount = "FailedMount"

// mount notes which volume the pod has under the name of a PersistentVolume.
func (f podFolder) mount(name, handle string) error {
	file := filepath.Join(string(f), "volumes", name)
	old, err := os.ReadFile(file)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), replaceFile(file, []byte(handle)))
	case err == nil && string(old) != handle:
		return fmt.Errorf("the volume %s has the mount path of %s: %w", handle, old, errMountTaken)
	}
	return err
}

// mountClaims says whether the containers of a pod may start. The region lets a pod lose every race for a mount path.
func (k *kubelet) mountClaims(ctx context.Context, c *kube.Client, p *core.Pod) bool {
	if k.containers[p.UID] != nil {
		return true
	}
	for _, v := range p.Spec.Volumes {
		if v.PersistentVolumeClaim == nil {
			continue
		}
		err := k.mountClaim(ctx, c, p, v.PersistentVolumeClaim.ClaimName)
		cannotMount := errors.Is(err, errNoDevice) || errors.Is(err, errAffinity) || errors.Is(err, errNoPath)
		seemsToRun := cannotMount && p.Status.Phase == core.PodRunning
		if failed := (podState{waiting: failedMount}); (seemsToRun || errors.Is(err, errMountTaken)) && !shows(p, failed) {
			failed.message = err.Error()
			k.tellContainers(ctx, c, p, failed)
		}
		if err != nil {
			k.tryAgain()
			return false
		}
	}
	return true
}

// checkAffinity is what a kubelet does before each mount, also for a pod that was scheduled long ago.
func checkAffinity(ctx context.Context, c *kube.Client, node string, required *core.NodeSelector) error {
	n, err := c.Nodes().Get(ctx, node)
	if err != nil || required == nil {
		return err
	}
	if matches, _ := nodeaffinity.NewLazyErrorNodeSelector(required).Match(n); !matches {
		return errAffinity
	}
	return nil
}

var errAffinity = errors.New("MountVolume.NodeAffinity check failed")

func (k *kubelet) mountClaim(ctx context.Context, c *kube.Client, p *core.Pod, name string) error {
	claim, err := c.Claims(p.Namespace).Get(ctx, name)
	if err != nil {
		return err
	}
	v, err := c.Volumes().Get(ctx, claim.Spec.VolumeName)
	if err == nil && v.Spec.Local != nil && v.Spec.NodeAffinity != nil {
		if err := checkAffinity(ctx, c, p.Spec.NodeName, v.Spec.NodeAffinity.Required); err != nil {
			return err
		}
		return checkMountPoint(ctx, k.node, v.Spec.Local.Path)
	}
	if err != nil || v.Spec.CSI == nil {
		return err
	}
	if err := k.findDevice(ctx, c, v.Spec.CSI); err != nil {
		return err
	}
	return k.folderOf(p.UID).mount(v.Name, v.Spec.CSI.VolumeHandle)
}

// findDevice needs both the volume at the server, and its attachment, which names the device. A drill needs neither,
// because it only pretends to attach the volumes of a driver that was installed by hand.
func (k *kubelet) findDevice(ctx context.Context, c *kube.Client, v *core.CSIPersistentVolumeSource) error {
	region := k.node.farm.opt
	if v.Driver != "csi.scaleway.com" || region.HasVolume == nil || region.Sealed {
		return nil
	}
	if !region.HasVolume(k.node.hw.ServerID, path.Base(v.VolumeHandle)) {
		return errNoDevice
	}

	name := fmt.Sprintf("csi-%x", sha256.Sum256([]byte(v.VolumeHandle+v.Driver+k.node.hostname())))
	if a, err := c.Attachments().Get(ctx, name); err != nil || !a.Status.Attached {
		return errNoDevice
	}
	return nil
}

// mountPoints lists where the pods that run have their volumes, also pods that Kubernetes has forgotten.
func (k *kubelet) mountPoints() (all []string) {
	for key := range k.running.Range {
		pod, _ := key.(types.UID)
		volumes, _ := os.ReadDir(filepath.Join(string(k.folderOf(pod)), "volumes")) // most pods have none
		for _, v := range volumes {
			all = append(all, mountPoint(string(pod), v.Name()))
		}
	}
	return all
}

func mountPoint(pod, volume string) string {
	return "/var/lib/kubelet/pods/" + pod + "/volumes/kubernetes.io~csi/" + volume + "/mount"
}
