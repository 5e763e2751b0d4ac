package config

import (
	"fmt"
	"reflect"
	"slices"

	"github.com/siderolabs/talos/pkg/machinery/config"
	documents "github.com/siderolabs/talos/pkg/machinery/config/config"
	"github.com/siderolabs/talos/pkg/machinery/config/configloader"
	"github.com/siderolabs/talos/pkg/machinery/config/container"
	"github.com/siderolabs/talos/pkg/machinery/config/types/block"
	"github.com/siderolabs/talos/pkg/machinery/config/types/v1alpha1"
	"github.com/siderolabs/talos/pkg/machinery/constants"
	resources "github.com/siderolabs/talos/pkg/machinery/resources/block"
)

// encryptable are the volumes with a node's configuration and its data.
var encryptable = append([]string{constants.StatePartitionLabel, constants.EphemeralPartitionLabel}, dedicable...)

// encrypt encrypts EPHEMERAL, and returns the document that encrypts STATE. The key comes from the UUID of
// the machine. Talos keeps any other key next to the disk, or needs a server for it.
func encrypt(ephemeral *block.VolumeConfigV1Alpha1) *block.VolumeConfigV1Alpha1 {
	state := block.NewVolumeConfigV1Alpha1()
	state.MetaName = constants.StatePartitionLabel
	for _, v := range []*block.VolumeConfigV1Alpha1{state, ephemeral} {
		v.EncryptionSpec = byUUID()
	}
	return state
}

func byUUID() block.EncryptionSpec {
	return block.EncryptionSpec{EncryptionProvider: resources.EncryptionProviderLUKS2,
		EncryptionKeys: []block.EncryptionKey{{KeyNodeID: &block.EncryptionKeyNodeID{}}}}
}

func encrypted(p config.Provider, volume string) bool {
	v, _ := p.Volumes().ByName(volume)
	return v.Encryption() != nil || p.Machine() != nil && p.Machine().SystemDiskEncryption().Get(volume) != nil
}

// keepEncryption leaves a node its encryption. Talos encrypts a volume only when it creates it. A node
// whose configuration says something else does not boot again.
func keepEncryption(want, have config.Provider) (kept config.Provider, changed bool, err error) {
	if !slices.ContainsFunc(encryptable, func(v string) bool { return encrypted(want, v) != encrypted(have, v) }) {
		return want, false, nil
	}
	return copyEncryption(want, have)
}

// keepKeys leaves a node its own keys too, such as those of an imported cluster.
func keepKeys(want, have config.Provider) (kept config.Provider, changed bool, err error) {
	differs := func(v string) bool { return !reflect.DeepEqual(encryptionOf(want, v), encryptionOf(have, v)) }
	if !slices.ContainsFunc(encryptable, differs) {
		return want, false, nil
	}
	return copyEncryption(want, have)
}

func copyEncryption(want, have config.Provider) (kept config.Provider, changed bool, err error) {
	var out []documents.Document
	volumes := map[string]*block.VolumeConfigV1Alpha1{}
	for _, d := range want.Clone().Documents() {
		switch doc := d.(type) {
		case *v1alpha1.Config:
			doc.MachineConfig.MachineSystemDiskEncryption = have.RawV1Alpha1().MachineConfig.MachineSystemDiskEncryption
		case *block.VolumeConfigV1Alpha1:
			if slices.Contains(encryptable, doc.MetaName) {
				doc.EncryptionSpec = block.EncryptionSpec{}
				volumes[doc.MetaName] = doc
				continue
			}
		}
		out = append(out, d)
	}
	for _, name := range encryptable {
		doc := volumes[name]
		for _, d := range have.Documents() {
			if v, is := d.(*block.VolumeConfigV1Alpha1); is && v.MetaName == name && v.Encryption() != nil {
				if doc == nil {
					doc = block.NewVolumeConfigV1Alpha1()
					doc.MetaName = name
				}
				doc.EncryptionSpec = v.EncryptionSpec
			}
		}
		if doc != nil && (name != constants.StatePartitionLabel || doc.Encryption() != nil) { // else it says nothing
			out = append(out, doc)
		}
	}
	kept, err = container.New(out...)
	return kept, true, err
}

// EncryptsByUUID reports whether a node's configuration makes the key of its disks from the machine's UUID.
func EncryptsByUUID(text []byte) bool {
	p, err := configloader.NewFromBytes(text)
	return err == nil && slices.ContainsFunc(encryptable, func(volume string) bool {
		e := encryptionOf(p, volume)
		return e != nil && slices.ContainsFunc(e.Keys(), func(k documents.EncryptionKey) bool { return k.NodeID() != nil })
	})
}

// keepIn is keep for texts.
func (c Rendered) keepIn(want, have []byte) ([]byte, error) {
	want, _ = c.withNodeSecrets(want, have)
	old, err := configloader.NewFromBytes(have)
	if err != nil {
		return nil, fmt.Errorf("read the node's configuration: %w", err)
	}
	next, err := configloader.NewFromBytes(want)
	if err != nil {
		return nil, fmt.Errorf("read the wanted configuration: %w", err)
	}
	kept, changed, err := c.keep(next, old)
	if err != nil || !changed {
		return want, err
	}
	_, text, err := reread(kept)
	return text, err
}
