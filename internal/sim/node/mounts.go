package node

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"
	"time"

	core "k8s.io/api/core/v1"
	storage "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/sim/container"
	"bastide/internal/sim/kube"
)

// attached says whether the claims of a pod have their volumes, and these are attached to
// the node. The kubelet starts no container before.
func (k *kubelet) attached(ctx context.Context, c *kube.Client, p *core.Pod) (bool, error) {
	for _, at := range p.Spec.Volumes {
		if at.PersistentVolumeClaim == nil {
			continue
		}
		claim, err := c.Claims(p.Namespace).Get(ctx, at.PersistentVolumeClaim.ClaimName)
		if err != nil || claim.Status.Phase != core.ClaimBound {
			return false, ignore(err, isNotFound)
		}
		v, err := c.Volumes().Get(ctx, claim.Spec.VolumeName)
		if err != nil {
			return false, err
		}
		if drill := k.node.farm.drill(); drill != nil && (v.Spec.Local != nil || v.Spec.HostPath != nil) {
			drill.LocalVolume(p.Namespace + "/" + claim.Name)
		}
		o, err := c.Nodes().Get(ctx, k.node.hostname())
		if err != nil {
			return false, err
		}
		if d := v.Spec.CSI; d != nil && !slices.ContainsFunc(o.Status.VolumesAttached, func(a core.AttachedVolume) bool {
			return string(a.Name) == "kubernetes.io/csi/"+d.Driver+"^"+d.VolumeHandle
		}) && !k.skipsAttach(ctx, c, d.Driver) {
			return false, nil
		}
	}
	return true, nil
}

// skipsAttach says whether a driver only mounts its volumes, as that of NFS does. The region plays no such driver.
func (k *kubelet) skipsAttach(ctx context.Context, c *kube.Client, driver string) bool {
	d, err := kube.Read[storage.CSIDriver](ctx, c, "/apis/storage.k8s.io/v1/csidrivers/"+driver)
	if err != nil || isTrue(d.Spec.AttachRequired) { // the API server sets a default
		return false
	}
	k.node.farm.Assumed.StorageDriver(driver)
	return true
}

// tryAgain makes the kubelet look at all pods a little later, once for all that wait.
func (k *kubelet) tryAgain() {
	if k.soon.Swap(true) {
		return
	}
	time.AfterFunc(k.node.farm.opt.Clock.Scale(crashPause), func() {
		k.soon.Store(false)
		k.syncNow()
	})
}

// syncNow makes the kubelet look at all pods.
func (k *kubelet) syncNow() {
	select {
	case k.again <- struct{}{}:
	default:
	}
}

// mountsToken says whether a pod has a token of its service account.
func mountsToken(p *core.Pod) bool {
	return slices.ContainsFunc(p.Spec.Volumes, func(v core.Volume) bool {
		return v.Projected != nil && slices.ContainsFunc(v.Projected.Sources, func(s core.VolumeProjection) bool { return s.ServiceAccountToken != nil })
	})
}

// file reads a file that a container mounts from a ConfigMap or a Secret.
func (k *kubelet) file(
	ctx context.Context, c *kube.Client, p *core.Pod, at *core.Container, env map[string]string, name string,
) ([]byte, error) {
	for _, m := range at.VolumeMounts {
		inside, ok := strings.CutPrefix(name, m.MountPath)
		i := slices.IndexFunc(p.Spec.Volumes, func(v core.Volume) bool { return v.Name == m.Name })
		if !ok || i < 0 {
			continue
		}
		part := expanded(m.SubPath+m.SubPathExpr, env) // only one is set
		var data map[string]string
		var err error
		switch from := p.Spec.Volumes[i]; {
		case from.ConfigMap != nil:
			data, err = configValues(ctx, c, p.Namespace, from.ConfigMap.Name, from.ConfigMap.Optional)
		case from.Secret != nil:
			data, err = secretValues(ctx, c, p.Namespace, from.Secret.SecretName, from.Secret.Optional)
		}
		if part != "" && data != nil && err == nil {
			_, exists := data[part]
			err = k.folderOf(p.UID).subPath(m.Name, part, exists)
		}
		if text, ok := data[strings.TrimPrefix(path.Join(part, inside), "/")]; ok || err != nil {
			return []byte(text), err
		}
	}
	return nil, fmt.Errorf("open %s: %w", name, fs.ErrNotExist)
}

// whereabouts is what the metadata service says.
func (n *node) whereabouts() (server, zone string, err error) {
	if len(n.hw.PublicIPs) == 0 {
		return "", "", errors.New("dial tcp 169.254.42.42:80: i/o timeout")
	}
	return n.hw.ServerID, n.hw.Zone, nil
}

// registerDriver shows the cluster that the node has a storage driver.
func (k *kubelet) registerDriver(ctx context.Context, c *kube.Client, d container.Driver) error {
	name := k.node.hostname()
	labels := map[string]any{}
	var keys []string
	for key, value := range d.Topology {
		labels[key], keys = value, append(keys, key)
	}
	ids := map[string]string{"csi.volume.kubernetes.io/nodeid": fmt.Sprintf("{%q:%q}", d.Name, d.Node)}
	patch := map[string]any{"metadata": map[string]any{"labels": labels, "annotations": ids}}
	if _, err := c.Nodes().Merge(ctx, name, patch); err != nil {
		return err
	}
	mine := storage.CSINodeDriver{Name: d.Name, NodeID: d.Node, TopologyKeys: keys, Allocatable: &storage.VolumeNodeResources{Count: &d.Limit}}
	all := c.StorageNodes()
	o, err := all.Get(ctx, name)
	if isNotFound(err) {
		owner, err := c.Nodes().Get(ctx, name)
		if err != nil {
			return err
		}
		_, err = all.Create(ctx, &storage.CSINode{Spec: storage.CSINodeSpec{Drivers: []storage.CSINodeDriver{mine}},
			ObjectMeta: metav1.ObjectMeta{Name: name, OwnerReferences: []metav1.OwnerReference{{APIVersion: "v1", Kind: "Node", Name: name, UID: owner.UID}}}})
		return err
	}
	if err != nil {
		return err
	}
	o.Spec.Drivers = append(slices.DeleteFunc(o.Spec.Drivers, func(has storage.CSINodeDriver) bool { return has.Name == d.Name }), mine)
	_, err = all.Update(ctx, o)
	return err
}
