package config

import (
	"fmt"
	"slices"

	"github.com/siderolabs/talos/pkg/machinery/cel"
	"github.com/siderolabs/talos/pkg/machinery/config"
	documents "github.com/siderolabs/talos/pkg/machinery/config/config"
	"github.com/siderolabs/talos/pkg/machinery/config/configloader"
	"github.com/siderolabs/talos/pkg/machinery/config/container"
	"github.com/siderolabs/talos/pkg/machinery/config/types/block"
	"github.com/siderolabs/talos/pkg/machinery/constants"

	"bastide/internal/outcome"
)

// dedicable are the folders of EPHEMERAL to which a patch can give a partition of their own, from Talos
// 1.14 on: ETCD, CRI, KUBELET and LOG. Talos decides that when a node first boots.
var dedicable = documents.PromotableSystemVolumeNames

// dedicated are the volumes that have such a partition.
func dedicated(p config.Provider) []*block.VolumeConfigV1Alpha1 {
	var out []*block.VolumeConfigV1Alpha1
	for _, name := range dedicable {
		if isDedicated(p, name) {
			out = append(out, volumeIn(p, name))
		}
	}
	return out
}

func isDedicated(p config.Provider, name string) bool {
	v := volumeIn(p, name)
	return v != nil && block.ProvisioningRequested(v.Provisioning())
}

// encryptDedicated encrypts the dedicated volumes like EPHEMERAL, unless their patch says how.
// It comes after all patches, because they would add their keys to this one.
func (r rules) encryptDedicated(d draft) (draft, error) {
	plain := func(v *block.VolumeConfigV1Alpha1) bool { return v.Encryption() == nil }
	if !r.renderer.estate.Encrypts(r.node) || d.invalid != nil || !slices.ContainsFunc(dedicated(d), plain) {
		return d, nil
	}
	p := d.Clone()
	for _, v := range dedicated(p) {
		if plain(v) {
			v.EncryptionSpec = byUUID()
		}
	}
	return r.draft(p, "the environment file", nil)
}

// keepDedicated leaves a node the partitions that it has. It rejects a configuration with others.
func keepDedicated(want, have config.Provider) (kept config.Provider, changed bool, err error) {
	docs := slices.Clone(want.Documents())
	for _, name := range dedicable {
		if isDedicated(want, name) == isDedicated(have, name) {
			continue
		}
		changed = true
		docs = slices.DeleteFunc(docs, func(d documents.Document) bool {
			return documentName(d) == block.VolumeConfigKind+"/"+name
		})
		if old := volumeIn(have, name); old != nil {
			docs = append(docs, old)
		}
	}
	if !changed {
		return want, false, nil
	}
	kept, err = container.New(docs...)
	return kept, true, err
}

// OtherVolumes names the dedicated volumes that a node with a configuration lacks, has in addition, or has
// without the encryption of this one. Only new disks change that.
func (c Rendered) OtherVolumes(have []byte) []string {
	if c.provider == nil || c.frozen || slices.Equal(have, c.bytes) {
		return nil
	}
	old, err := configloader.NewFromBytes(have)
	if err != nil {
		return nil // the comparison says so
	}
	return slices.DeleteFunc(slices.Clone(dedicable), func(name string) bool {
		wanted := isDedicated(c.provider, name)
		return wanted == isDedicated(old, name) && (!wanted || encrypted(old, name) || !encrypted(c.provider, name))
	})
}

// namedVolume is the first of the dedicable volumes that has a document. Talos 1.13 rejects it.
func namedVolume(p config.Provider) string {
	if i := slices.IndexFunc(dedicable, func(name string) bool { return volumeIn(p, name) != nil }); i >= 0 {
		return block.VolumeConfigKind + " " + dedicable[i]
	}
	return ""
}

// Rejected says why the file's version of Talos rejects a configuration that can be rendered. Earlier
// versions of bastide accepted such files, so commands that only read go on.
func (r *Renderer) Rejected(c Rendered) *outcome.Error {
	if r.estate.Talos.Documents() || c.provider == nil {
		return nil
	}
	if namedVolume(c.provider) == "" {
		return r.refuseDroppedNameserver(c)
	}
	return outcome.Refuse(fmt.Sprintf("the %s of %s is not for Talos %s", namedVolume(c.provider), c.Node,
		r.estate.Talos.Version),
		"it is new in Talos 1.14, and earlier nodes reject it", "remove that document from talos.patches")
}

// unbounded warns of dedicated volumes that may take the disk of EPHEMERAL. Talos creates them first.
func unbounded(p config.Provider) []string {
	var out []string
	for _, v := range dedicated(p) {
		e := volumeIn(p, constants.EphemeralPartitionLabel)
		if e != nil && onSystem(e) == onSystem(v) && v.ProvisioningSpec.ProvisioningMaxSize.IsZero() {
			out = append(out, "the VolumeConfig "+v.MetaName+
				" has no provisioning.maxSize: it takes all of its disk, and a node without room for EPHEMERAL does not start")
		}
	}
	return out
}

func onSystem(v *block.VolumeConfigV1Alpha1) bool { return selectorOf(v) == systemDisk }

// DataVolume is a partition with a node's data. Talos creates it again after a reset.
type DataVolume struct {
	Name     string
	OnSystem bool           // it is on the disk that the node boots from
	Selector cel.Expression // of its disk, if that is another one
	MaxSize  uint64         // in bytes; 0 if it depends on the disk
}

// DataVolumes are EPHEMERAL and the dedicated volumes of a node's configuration.
func DataVolumes(text []byte) ([]DataVolume, error) {
	p, err := configloader.NewFromBytes(text)
	if err != nil {
		return nil, fmt.Errorf("read the node's configuration: %w", err)
	}
	ephemeral := volumeIn(p, constants.EphemeralPartitionLabel)
	if ephemeral == nil {
		ephemeral = &block.VolumeConfigV1Alpha1{MetaName: constants.EphemeralPartitionLabel}
	}
	var out []DataVolume
	for _, v := range append([]*block.VolumeConfigV1Alpha1{ephemeral}, dedicated(p)...) {
		d := DataVolume{Name: v.MetaName, OnSystem: onSystem(v), Selector: v.ProvisioningSpec.DiskSelectorSpec.Match}
		if !v.Provisioning().MaxSizeNegative() {
			d.MaxSize = v.Provisioning().MaxSize().ValueOrZero()
		}
		out = append(out, d)
	}
	return out, nil
}
