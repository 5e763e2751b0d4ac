package config

import (
	"fmt"
	"maps"
	"strings"

	"github.com/siderolabs/talos/pkg/machinery/cel"
	"github.com/siderolabs/talos/pkg/machinery/config"
	"github.com/siderolabs/talos/pkg/machinery/config/configloader"
	"github.com/siderolabs/talos/pkg/machinery/config/types/block"

	"bastide/internal/estate"
)

// At each boot, Talos creates a user volume that it does not find. So after a data disk was exchanged, pods would start
// on an empty one. A sealed volume has a disk selector that matches nothing: Talos still finds its partition by the
// label, but creates no other, and the kubelet starts no pod whose folder is missing.
const seal = ") && false"

func isSealed(v *block.UserVolumeConfigV1Alpha1) bool {
	return strings.HasSuffix(v.ProvisioningSpec.DiskSelectorSpec.Match.String(), seal)
}

// setSeal keeps the rest of the selector, which a patch may have chosen.
func setSeal(v *block.UserVolumeConfigV1Alpha1, sealed bool) error {
	if sealed == isSealed(v) {
		return nil
	}
	match := &v.ProvisioningSpec.DiskSelectorSpec.Match
	selector := "(" + match.String() + seal
	if !sealed {
		selector = strings.TrimPrefix(strings.TrimSuffix(match.String(), seal), "(")
	}
	*match = cel.Expression{}
	return match.UnmarshalText([]byte(selector)) // parsing would drop the brackets
}

// localDocuments returns the documents of the local volumes, by their names in the file.
func localDocuments(p config.Provider) map[string]*block.UserVolumeConfigV1Alpha1 {
	all := map[string]*block.UserVolumeConfigV1Alpha1{}
	for _, d := range p.Documents() {
		if v, is := d.(*block.UserVolumeConfigV1Alpha1); is && strings.HasPrefix(v.MetaName, estate.LocalVolumePrefix) {
			all[strings.TrimPrefix(v.MetaName, estate.LocalVolumePrefix)] = v
		}
	}
	return all
}

func sealsOf(p config.Provider) map[string]bool {
	seals := map[string]bool{}
	for name, v := range localDocuments(p) {
		seals[name] = isSealed(v)
	}
	return seals
}

// Seals says of each local volume in a node's configuration whether it is sealed.
func Seals(text []byte) (map[string]bool, error) {
	p, err := configloader.NewFromBytes(text)
	if err != nil {
		return nil, fmt.Errorf("read the node's configuration: %w", err)
	}
	return sealsOf(p), nil
}

// WithSeals returns a node's configuration with some local volumes sealed or unsealed, and the same in all else.
func WithSeals(text []byte, seals map[string]bool) ([]byte, error) {
	p, err := configloader.NewFromBytes(text)
	if err != nil {
		return nil, fmt.Errorf("read the node's configuration: %w", err)
	}
	if p, err = withSeals(p, seals); err != nil {
		return nil, err
	}
	_, text, err = reread(p)
	return text, err
}

func withSeals(p config.Provider, seals map[string]bool) (config.Provider, error) {
	p = p.Clone()
	for name, v := range localDocuments(p) {
		if sealed, named := seals[name]; named {
			if err := setSeal(v, sealed); err != nil {
				return nil, err
			}
		}
	}
	return p, nil
}

// keepSeals leaves local volumes sealed.
func keepSeals(want, have config.Provider) (kept config.Provider, changed bool, err error) {
	seals := sealsOf(have)
	maps.DeleteFunc(seals, func(_ string, sealed bool) bool { return !sealed })
	if len(seals) == 0 {
		return want, false, nil
	}
	kept, err = withSeals(want, seals)
	return kept, true, err
}
