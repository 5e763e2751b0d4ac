package node

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/siderolabs/talos/pkg/machinery/cel/celenv"
	"github.com/siderolabs/talos/pkg/machinery/config"
	kinds "github.com/siderolabs/talos/pkg/machinery/config/config"
	volumes "github.com/siderolabs/talos/pkg/machinery/config/types/block"
	"github.com/siderolabs/talos/pkg/machinery/constants"
	"github.com/siderolabs/talos/pkg/machinery/resources/block"
)

// From Talos 1.14 on, ETCD, CRI, KUBELET and LOG are folders of EPHEMERAL or partitions of their own. A
// partition outlives a reset of EPHEMERAL. Only that of ETCD has content here.

// partition is the partition of ETCD, CRI, KUBELET or LOG.
type partition struct {
	Size int64    `json:"size"`
	Keys []string `json:"keys,omitempty"`
}

// provisionDedicated finds or creates the partitions that the configuration asks for. They come before EPHEMERAL,
// because that grows to fill the disk.
func (n *node) provisionDedicated(cfg config.Provider) error {
	if !n.documents() {
		return nil
	}
	for i, label := range kinds.PromotableSystemVolumeNames {
		r := block.NewVolumeStatus(block.NamespaceName, label)
		s := r.TypedSpec()
		s.Type = block.VolumeTypeDirectory
		s.Phase = block.VolumePhaseReady
		if v, _ := cfg.Volumes().ByName(label); volumes.ProvisioningRequested(v.Provisioning()) {
			keys := keysOf(keySources(cfg, label), n.disks.system().uuid)
			d, err := n.disks.dedicate(label, v.Provisioning(), keys)
			if err == nil {
				err = opens(d.Dedicated[label].Keys, keys)
			}
			if err != nil {
				return fmt.Errorf("volume %s: %w", label, err)
			}
			s.Type = block.VolumeTypePartition
			s.Location = d.dev + strconv.Itoa(7+i)
			s.ParentLocation = d.dev
			s.Filesystem = block.FilesystemTypeXFS
			s.EncryptionProvider = provider(keys)
			s.SetSize(uint64(d.Dedicated[label].Size))
		}
		n.put(r)
	}
	return nil
}

// dedicate returns the disk that has the partition with a label. If none has it, it creates the partition on the first
// disk that fits.
func (ds disks) dedicate(label string, how kinds.VolumeProvisioningConfig, keys []string) (*disk, error) {
	if d := ds.withPartition(label); d != nil {
		return d, nil
	}
	for _, d := range ds {
		matches := d.boot
		if selector, chosen := how.DiskSelector().Get(); chosen {
			var err error
			matches, err = selector.EvalBool(celenv.DiskLocator(), map[string]any{"disk": d.locator(), "system_disk": d.boot})
			if err != nil {
				return nil, fmt.Errorf("error evaluating disk locator: %w", err)
			}
		}
		size := d.free()
		if !matches || size < int64(how.MinSize().ValueOr(uint64(smallestEphemeral))) {
			continue
		}
		if most, limited := how.MaxSize().Get(); limited {
			size = min(size, int64(most))
		}
		if d.Dedicated == nil {
			d.Dedicated = map[string]partition{}
		}
		d.Dedicated[label] = partition{size, keys}
		return d, errors.Join(os.MkdirAll(filepath.Join(d.dir, label), 0o700), d.save())
	}
	return nil, errors.New("no disks matched for volume")
}

// withPartition is the disk with a dedicated partition; nil if there is none.
func (ds disks) withPartition(label string) *disk {
	if i := slices.IndexFunc(ds, func(d *disk) bool { return d.Dedicated[label].Size > 0 }); i >= 0 {
		return ds[i]
	}
	return nil
}

// etcdFolder is where etcd's data is on this host, below the folder of EPHEMERAL or on its own partition.
func (ds disks) etcdFolder(ephemeral string) string {
	if d := ds.withPartition(constants.EtcdDataVolumeID); d != nil {
		return filepath.Join(d.dir, constants.EtcdDataVolumeID, "etcd")
	}
	return filepath.Join(ephemeral, "etcd")
}

func (d *disk) wipeDedicated(labels ...string) error {
	var failed []error
	for _, label := range labels {
		delete(d.Dedicated, label)
		failed = append(failed, os.RemoveAll(filepath.Join(d.dir, label)))
	}
	return errors.Join(append(failed, d.save())...)
}

// mayBeDedicated says whether the volume with a label can have a partition of its own.
func mayBeDedicated(label string) bool {
	return slices.Contains(kinds.PromotableSystemVolumeNames, label)
}

// checkDedicatedVolumes refuses a VolumeConfig for ETCD, CRI, KUBELET or LOG before Talos 1.14.
func checkDedicatedVolumes(version string, cfg config.Provider) error {
	for _, label := range kinds.PromotableSystemVolumeNames {
		if _, there := cfg.Volumes().ByName(label); there && !documents(version) {
			return fmt.Errorf(`VolumeConfig/%s: only ["STATE" "EPHEMERAL" "IMAGECACHE"] volumes are supported`, label)
		}
	}
	return nil
}
