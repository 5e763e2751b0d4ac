package node

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	adv "github.com/siderolabs/go-adv/adv/talos"
	"github.com/siderolabs/talos/pkg/machinery/meta"

	"bastide/internal/sim/hardware"
)

var _ hardware.Volumes = (*Farm)(nil)

// Partitions implements hardware.Volumes. META has Talos's own format.
func (f *Farm) Partitions(v hardware.Volume) ([]hardware.Partition, error) {
	d := &disk{dir: f.volumeDir(v.ID), vol: v}
	if err := d.load(); err != nil {
		return nil, err
	}
	var all []hardware.Partition
	if d.Boot != nil {
		content, err := d.metaBytes()
		if err != nil {
			return nil, err
		}
		all = []hardware.Partition{{Label: "EFI", Format: "vfat", SizeBytes: imageSize - 2002*mib},
			{Label: "BIOS", SizeBytes: mib},
			{Label: "BOOT", Format: "xfs", SizeBytes: 2000 * mib}, {Label: "META", SizeBytes: mib, Content: content}}
	}
	if d.State {
		all = append(all, dataPartition("STATE", stateSize, d.StateKeys))
	}
	for _, label := range slices.Sorted(maps.Keys(d.Dedicated)) {
		all = append(all, dataPartition(label, d.Dedicated[label].Size, d.Dedicated[label].Keys))
	}
	if d.EphemeralSize > 0 {
		all = append(all, dataPartition("EPHEMERAL", d.EphemeralSize, d.EphemeralKeys))
	}
	return all, nil
}

// dataPartition has the passphrases that Talos makes from keys: a UUID is followed by the label.
func dataPartition(label string, size int64, keys []string) hardware.Partition {
	p := hardware.Partition{Label: label, Format: "xfs", SizeBytes: size}
	for _, key := range keys {
		p.Format = "crypto_LUKS"
		if id, ok := strings.CutPrefix(key, ownUUID+" "); ok {
			p.Passphrases = append(p.Passphrases, id+label)
		} else if text, ok := strings.CutPrefix(key, "passphrase "); ok {
			p.Passphrases = append(p.Passphrases, text)
		}
	}
	return p
}

// metaBytes is the partition META. It is zeros while it has no value.
func (d *disk) metaBytes() ([]byte, error) {
	content := make([]byte, mib)
	values := &adv.ADV{Tags: map[adv.Tag]adv.Value{}}
	if len(d.Meta) > 0 {
		sources, err := json.Marshal(d.Meta)
		if err != nil {
			return nil, err
		}
		values.SetTagBytes(meta.StateEncryptionConfig, sources)
	}
	if d.UUIDOverride != "" {
		values.SetTag(meta.UUIDOverride, d.UUIDOverride)
	}
	if len(values.Tags) == 0 {
		return content, nil
	}
	both, err := values.Bytes()
	copy(content, both)
	return content, err
}

// WritePartition implements hardware.Volumes. Talos takes a META with two damaged copies for an empty one.
func (f *Farm) WritePartition(v hardware.Volume, label string, content []byte) error {
	d := &disk{dir: f.volumeDir(v.ID), vol: v}
	if err := d.load(); err != nil {
		return err
	}
	values, _ := adv.NewADV(bytes.NewReader(content))
	if label != "META" || values == nil {
		return fmt.Errorf("a simulated node cannot read %d bytes as %s", len(content), label)
	}
	d.Meta = nil
	if sources, ok := values.ReadTagBytes(meta.StateEncryptionConfig); ok {
		if err := json.Unmarshal(sources, &d.Meta); err != nil {
			return fmt.Errorf("the encryption of STATE in META: %w", err)
		}
	}
	d.UUIDOverride, _ = values.ReadTag(meta.UUIDOverride)
	return d.save()
}

// takeUUID gives all disks of a machine the UUID that Talos uses: that in META comes before the firmware's.
func (ds disks) takeUUID(hw hardware.Machine) {
	for _, d := range ds {
		d.uuid = cmp.Or(ds.system().UUIDOverride, machineUUID(hw))
	}
}
