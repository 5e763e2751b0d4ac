package hardware

import (
	"crypto/sha256"
	"fmt"
	"path"
	"strconv"

	"github.com/siderolabs/talos/pkg/machinery/extensions"
)

// Layers are the extensions that Talos finds in its image. The Image Factory adds one
// without files, whose version is the schematic. Talos's imager adds one for an embedded configuration.
func (i TalosImage) Layers() []*extensions.Layer {
	var out []*extensions.Layer
	add := func(name, version, author string) {
		out = append(out, &extensions.Layer{Image: strconv.Itoa(len(out)) + ".sqsh",
			Metadata: extensions.Metadata{Name: name, Version: version, Author: author, Description: name}})
	}
	for _, name := range i.Extensions {
		add(path.Base(name), i.Version, "Sidero Labs")
	}
	if i.Schematic != "" {
		add("schematic", i.Schematic, "Image Factory")
		out[len(out)-1].Metadata.ExtraInfo = i.Text
	}
	if text := i.Embedded(); text != "" {
		add("embedded-config", fmt.Sprintf("%x", sha256.Sum256([]byte(text))), "Imager")
	}
	return out
}
