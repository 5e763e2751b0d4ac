package config

import (
	"cmp"
	"maps"
	"slices"

	"github.com/siderolabs/talos/pkg/machinery/config/configloader"

	"bastide/internal/estate"
)

// Unbootable says why a minor version of Talos does not start with a node's configuration; empty if it does.
func Unbootable(text []byte, m estate.TalosMinor) (why string, err error) {
	p, err := configloader.NewFromBytes(text)
	if err != nil {
		return "", err
	}
	v, err := older(p)
	if err != nil {
		return "", err
	}
	if v.newer && !m.Documents {
		return "its configuration has the form of Talos 1.14", nil
	}
	if what := cmp.Or(v.tooNew(), namedVolume(v)); what != "" && !m.Documents {
		return "its configuration has " + what + " of Talos 1.14", nil
	}
	images := imagesOf(p)
	for _, program := range slices.Sorted(maps.Keys(images)) {
		if EarlierMinor("v"+m.Latest+".0", images[program]) {
			return "its " + program + " is " + VersionOf(images[program]) + ", and that Talos runs Kubernetes only up to " +
				m.Latest, nil
		}
	}
	return "", nil
}
