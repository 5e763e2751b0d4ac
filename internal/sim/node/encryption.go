package node

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/config"
	"github.com/siderolabs/talos/pkg/machinery/meta"
	"github.com/siderolabs/talos/pkg/machinery/resources/block"
	"github.com/siderolabs/talos/pkg/machinery/resources/hardware"
	"github.com/siderolabs/talos/pkg/machinery/resources/runtime"

	board "bastide/internal/sim/hardware"
)

// Talos encrypts a volume when it creates it, or never. At each boot it compares the volume with the
// configuration, and waits forever if they differ or no key fits. META says how STATE is encrypted, and
// follows the running configuration at once, even one that is only tried.

// ownUUID stands for a key that Talos makes from the machine's UUID.
const ownUUID = "uuid"

// keySources says from what the keys of a volume are made. Without any, it is not encrypted.
func keySources(cfg config.Provider, volume string) []string {
	v, _ := cfg.Volumes().ByName(volume)
	spec := v.Encryption()
	if spec == nil && cfg.Machine() != nil {
		spec = cfg.Machine().SystemDiskEncryption().Get(volume)
	}
	if spec == nil {
		return nil
	}
	var sources []string
	for _, k := range spec.Keys() {
		switch {
		case k.NodeID() != nil:
			sources = append(sources, ownUUID)
		case k.Static() != nil:
			sources = append(sources, "passphrase "+string(k.Static().Key()))
		default:
			sources = append(sources, "a key that no simulated node gets")
		}
	}
	return sources
}

// keysOf are the keys that a machine makes from these sources.
func keysOf(sources []string, uuid string) []string {
	var keys []string
	for _, source := range sources {
		if source == ownUUID {
			source += " " + uuid
		}
		keys = append(keys, source)
	}
	return keys
}

// opens says why a volume with the first keys does not open with the others.
func opens(volume, keys []string) error {
	switch {
	case len(volume) == 0 && len(keys) == 0:
		return nil
	case len(volume) == 0:
		return errors.New("block dev type mismatch: xfs != luks")
	case len(keys) == 0:
		return errors.New("filesystem type mismatch: luks != xfs")
	case slices.ContainsFunc(keys, func(k string) bool { return slices.Contains(volume, k) }):
		return nil
	}
	return errors.New("error opening encrypted volume: no handlers available to get encryption keys from")
}

func provider(keys []string) block.EncryptionProviderType {
	if len(keys) == 0 {
		return block.EncryptionProviderNone
	}
	return block.EncryptionProviderLUKS2
}

// noteEncryption writes to META how STATE is encrypted, or will be.
func (n *node) noteEncryption(cfg config.Provider) error {
	if cfg.Machine() == nil {
		return nil
	}
	d, sources := n.disks.system(), keySources(cfg, "STATE")
	if slices.Equal(d.Meta, sources) {
		return nil
	}
	d.Meta = sources
	return d.save()
}

// machineUUID is that of the mainboard, or else the ID of the server.
func machineUUID(hw board.Machine) string { return cmp.Or(hw.UUID, hw.ServerID) }

// makesKey fails as Talos does if a key is to come from a UUID in which one character fills more than half.
func (d *disk) makesKey() error {
	for _, r := range d.uuid {
		if slices.Contains(d.Meta, ownUUID) && 2*strings.Count(d.uuid, string(r)) > len(d.uuid) {
			return fmt.Errorf("machine UUID %s entropy check failed", d.uuid)
		}
	}
	return nil
}

// publishMachine publishes the UUID of the machine, and the value in META that overrides it.
func (n *node) publishMachine() {
	r := hardware.NewSystemInformation(hardware.SystemInformationID)
	r.TypedSpec().UUID = n.disks.system().uuid
	n.put(r)
	if id := n.disks.system().UUIDOverride; id != "" {
		key := runtime.NewMetaKey(runtime.NamespaceName, runtime.MetaKeyTagToID(meta.UUIDOverride))
		key.TypedSpec().Value = id
		n.put(key)
	}
}
