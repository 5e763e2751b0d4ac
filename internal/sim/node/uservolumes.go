package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"github.com/cosi-project/runtime/pkg/safe"
	"github.com/google/uuid"
	"github.com/siderolabs/talos/pkg/machinery/cel/celenv"
	"github.com/siderolabs/talos/pkg/machinery/config"
	kinds "github.com/siderolabs/talos/pkg/machinery/config/config"
	"github.com/siderolabs/talos/pkg/machinery/constants"
	"github.com/siderolabs/talos/pkg/machinery/resources/block"
)

// User volumes take room on a disk and have a status, but no content. Talos finds one by its label on any
// disk, also after its own disk was written again. A volume that fails does not stop the node.

// userVolumesFile has the sizes of the user volumes by label, in the folder of a disk.
const userVolumesFile = "user-volumes.json"

// partitioning keeps two changes of a configuration from creating user volumes at the same time.
var partitioning sync.Mutex

// provisionUserVolumes finds or creates the user volumes, except those that are folders. They come after EPHEMERAL.
func (n *node) provisionUserVolumes(cfg config.Provider) {
	partitioning.Lock()
	defer partitioning.Unlock()
	for _, v := range cfg.UserVolumeConfigs() {
		r := block.NewVolumeStatus(block.NamespaceName, constants.UserVolumePrefix+v.Name())
		s := r.TypedSpec()
		s.Type = v.Type().ValueOr(block.VolumeTypePartition)
		s.Phase = block.VolumePhaseReady
		if s.Type != block.VolumeTypeDirectory {
			d, size, err := n.disks.userVolume(r.Metadata().ID(), v.Provisioning())
			if err != nil {
				s.Phase = block.VolumePhaseFailed
				s.ErrorMessage = err.Error()
			} else {
				s.ParentLocation = d.dev
				id, _ := os.ReadFile(d.uuidFile(r.Metadata().ID())) // a region of an older release has none
				s.PartitionUUID = string(id)
				s.Filesystem = block.FilesystemTypeXFS
				s.SetSize(uint64(size))
				if e := v.Encryption(); e != nil {
					s.EncryptionProvider = e.Provider()
				}
			}
		}
		n.put(r)
	}
}

var errNoPath = errors.New("MountVolume.NewMounter initialization failed: the path does not exist")

// checkMountPoint fails if a path is the folder of a user volume that has failed. Before 1.14.3, Talos leaves the empty
// folder of the last mount there.
func checkMountPoint(ctx context.Context, n *node, path string) error {
	name, below := strings.CutPrefix(path, constants.UserVolumeMountPoint+"/")
	var minor, patch int
	_, _ = fmt.Sscanf(n.version(), "v1.%d.%d", &minor, &patch)
	if !below || minor < 14 || (minor == 14 && patch < 3) || n.farm.drill() != nil {
		return nil
	}
	status, err := safe.StateGetByID[*block.VolumeStatus](ctx, n.resources, constants.UserVolumePrefix+name)
	if err != nil || status.TypedSpec().Phase == block.VolumePhaseReady {
		return nil //nolint:nilerr // something other than a user volume may have made the folder
	}
	return errNoPath
}

// userVolume returns the disk with a user volume, and its size.
func (ds disks) userVolume(label string, how kinds.VolumeProvisioningConfig) (*disk, int64, error) {
	sizes := make([]map[string]int64, len(ds))
	for i, d := range ds {
		var err error
		if sizes[i], err = d.userVolumes(); err != nil {
			return nil, 0, err
		}
		if size, there := sizes[i][label]; there {
			return d, size, nil
		}
	}
	selector := how.DiskSelector().ValueOrZero()
	for i, d := range ds {
		matches, err := selector.EvalBool(celenv.DiskLocator(), map[string]any{"disk": d.locator(), "system_disk": d.boot})
		if err != nil {
			return nil, 0, fmt.Errorf("error evaluating disk locator: %w", err)
		}
		size := d.freeAfter(sizes[i])
		if !matches || d.vol.Full || size < int64(how.MinSize().ValueOr(uint64(mib))) {
			continue
		}
		if most, limited := how.MaxSize().Get(); limited && most > 0 {
			size = min(size, int64(most))
		}
		if err := replaceFile(d.uuidFile(label), []byte(uuid.NewString())); err != nil {
			return nil, 0, err
		}
		sizes[i][label] = size
		raw, err := json.Marshal(sizes[i])
		if err != nil {
			return nil, 0, err
		}
		return d, size, replaceFile(filepath.Join(d.dir, userVolumesFile), raw)
	}
	return nil, 0, errors.New("no disks matched for volume")
}

// UserVolumes implements hardware.Volumes.
func (f *Farm) UserVolumes(volumeID string) (map[string]int64, error) {
	return (&disk{dir: f.volumeDir(volumeID)}).userVolumes()
}

// userVolumes returns the sizes of those on a disk, by label.
func (d *disk) userVolumes() (map[string]int64, error) {
	sizes := map[string]int64{}
	raw, err := os.ReadFile(filepath.Join(d.dir, userVolumesFile))
	if errors.Is(err, fs.ErrNotExist) {
		return sizes, nil
	}
	if err != nil {
		return nil, err
	}
	err = json.Unmarshal(raw, &sizes)
	return sizes, err
}

// uuidFile has the UUID of a user volume's partition. Each new partition gets another one.
func (d *disk) uuidFile(label string) string { return filepath.Join(d.dir, label+".uuid") }

// freeAfter is the space of a disk that Talos's own partitions and these user volumes leave.
func (d *disk) freeAfter(userVolumes map[string]int64) int64 {
	bare := disk{table: table{Dedicated: d.Dedicated}, vol: d.vol, boot: d.boot}
	size := bare.free() - d.EphemeralSize
	for _, taken := range userVolumes {
		size -= taken
	}
	return size
}
