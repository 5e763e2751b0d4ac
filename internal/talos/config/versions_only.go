package config

import (
	"fmt"

	"github.com/siderolabs/talos/pkg/machinery/config/configloader"
	"github.com/siderolabs/talos/pkg/machinery/config/types/v1alpha1"
)

// OnlyVersions says whether a node's configuration would be this one, if its installer and its programs of
// Kubernetes had these versions.
func (c Rendered) OnlyVersions(have []byte) (bool, error) {
	loaded, err := configloader.NewFromBytes(have)
	if err != nil {
		return false, fmt.Errorf("read machine configuration: %w", err)
	}
	p := loaded.Clone()
	wanted := c.Images()
	level := func(image *string, wanted string) {
		if *image != "" && At(*image, "v") == At(wanted, "v") {
			*image = wanted
		}
	}
	for program, image := range imageFields(p) {
		level(image, wanted[program])
	}
	for _, d := range p.Documents() {
		if main, is := d.(*v1alpha1.Config); is && main.MachineConfig != nil && main.MachineConfig.MachineInstall != nil {
			level(&main.MachineConfig.MachineInstall.InstallImage, c.provider.Machine().Install().Image())
		}
	}
	text, err := draft{Provider: p}.text()
	if err != nil {
		return false, err
	}
	digest, err := c.DigestOf(text)
	return digest == c.Digest, err
}
