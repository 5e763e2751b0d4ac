package config

import (
	"bytes"

	"github.com/siderolabs/talos/pkg/machinery/config/configloader"
)

// InstallerIn is the installer image of the configuration that a node has. Usually that is c, and needs no parsing.
func (c Rendered) InstallerIn(text []byte) (string, error) {
	if c.provider != nil && bytes.Equal(text, c.bytes) {
		return c.provider.Machine().Install().Image(), nil
	}
	p, err := configloader.NewFromBytes(text)
	if err != nil {
		return "", err
	}
	return p.Machine().Install().Image(), nil
}
