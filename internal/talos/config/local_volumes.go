package config

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/cel"
	"github.com/siderolabs/talos/pkg/machinery/cel/celenv"
	"github.com/siderolabs/talos/pkg/machinery/config"
	documents "github.com/siderolabs/talos/pkg/machinery/config/config"
	"github.com/siderolabs/talos/pkg/machinery/config/configloader"
	"github.com/siderolabs/talos/pkg/machinery/config/types/block"

	"bastide/internal/estate"
)

// localVolumes are a node's user volumes for claims. Talos creates such a partition only on an empty disk, or in
// the free room of a GPT. It finds it again by its label. The key is not locked to STATE, so it outlasts the
// system disk.
func (r *Renderer) localVolumes(n estate.Node) (docs []documents.Document, err error) {
	for _, v := range n.LocalVolumes() {
		d := block.NewUserVolumeConfigV1Alpha1()
		d.MetaName = v.UserVolume()
		p := &d.ProvisioningSpec
		if p.DiskSelectorSpec.Match, err = cel.ParseBooleanExpression("!"+systemDisk, celenv.DiskLocator()); err != nil {
			return nil, err
		}
		size := strconv.AppendInt(nil, int64(v.Size), 10)
		if err := p.ProvisioningMinSize.UnmarshalText(size); err != nil {
			return nil, err
		}
		if err := p.ProvisioningMaxSize.UnmarshalText(size); err != nil {
			return nil, err
		}
		if r.estate.Encrypts(n) {
			d.EncryptionSpec = byUUID()
		}
		docs = append(docs, d)
	}
	return docs, nil
}

// eachLocal visits the local volumes that two configurations have in common.
func eachLocal(want, have config.Provider, visit func(want, have *block.UserVolumeConfigV1Alpha1)) {
	wanted := localDocuments(want)
	old := localDocuments(have)
	for _, name := range slices.Sorted(maps.Keys(wanted)) {
		if old[name] != nil {
			visit(wanted[name], old[name])
		}
	}
}

func encryptedAlike(a, b *block.UserVolumeConfigV1Alpha1) bool {
	return (a.Encryption() == nil) == (b.Encryption() == nil)
}

// keepLocalEncryption leaves local volumes encrypted or plain. Talos would not mount them otherwise.
func keepLocalEncryption(want, have config.Provider) (kept config.Provider, changed bool, err error) {
	eachLocal(want, have, func(w, h *block.UserVolumeConfigV1Alpha1) { changed = changed || !encryptedAlike(w, h) })
	if !changed {
		return want, false, nil
	}
	kept = want.Clone()
	eachLocal(kept, have, func(w, h *block.UserVolumeConfigV1Alpha1) {
		if !encryptedAlike(w, h) {
			w.EncryptionSpec = h.EncryptionSpec
		}
	})
	return kept, true, nil
}

// OtherLocalVolumes compares the local volumes with those of a node's configuration. It describes those with
// another size, and names those with another encryption. Their partitions can change neither.
func (c Rendered) OtherLocalVolumes(have []byte) (resized, reencrypted []string) {
	if c.provider == nil || c.frozen || len(c.provider.UserVolumeConfigs()) == 0 {
		return nil, nil
	}
	old, err := configloader.NewFromBytes(have)
	if err != nil {
		return nil, nil // the comparison says so
	}
	eachLocal(c.provider, old, func(w, h *block.UserVolumeConfigV1Alpha1) {
		name := strings.TrimPrefix(w.MetaName, estate.LocalVolumePrefix)
		if size := h.ProvisioningSpec.ProvisioningMaxSize.Value(); size != w.ProvisioningSpec.ProvisioningMaxSize.Value() {
			resized = append(resized, fmt.Sprintf("%s has %s", name, estate.Size(size)))
		}
		if !encryptedAlike(w, h) {
			reencrypted = append(reencrypted, name)
		}
	})
	return resized, reencrypted
}
