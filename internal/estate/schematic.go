package estate

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"sync"

	"go.yaml.in/yaml/v4"
)

// NoSchematic is the Image Factory's id for an image without customisation. Old images
// have no id, which means the same.
const NoSchematic = "376567988ad370138ad8b2698212367b8edcb69b5fd68c80be1f2ec7d603b4ba"

// schematic describes a Talos image, with the Image Factory's order of fields. It has no
// overlays, which are boot loaders for single-board computers.
type schematic struct {
	Customization struct {
		FirstConfig      string   `yaml:"embeddedMachineConfiguration,omitempty"`
		ExtraKernelArgs  []string `yaml:"extraKernelArgs,omitempty"`
		SystemExtensions struct {
			OfficialExtensions []string `yaml:"officialExtensions,omitempty"`
		} `yaml:"systemExtensions,omitempty"`
	} `yaml:"customization"`
}

// Schematic is the canonical YAML that the Image Factory hashes. The order of lists
// counts.
func (t Talos) Schematic() []byte {
	var s schematic
	s.Customization.FirstConfig = t.FirstConfig
	s.Customization.ExtraKernelArgs = t.KernelArgs
	s.Customization.SystemExtensions.OfficialExtensions = t.Extensions
	return s.text()
}

// schematicTexts remembers the text of each schematic, because a survey needs it several times for each node.
var schematicTexts sync.Map

func (s schematic) text() []byte {
	key := fmt.Sprintf("%q", s)
	if text, known := schematicTexts.Load(key); known {
		return []byte(text.(string))
	}

	out, err := yaml.Dump(s, yaml.WithV3Defaults())
	if err != nil { // lists of text always encode
		panic(err)
	}
	schematicTexts.Store(key, string(out))
	return out
}

// SchematicID is the Image Factory's id of the schematic, computed offline: the SHA-256 of
// its canonical text. The Factory knows the id after the schematic was posted once.
func (t Talos) SchematicID() string { return schematicID(t.Schematic()) }

func schematicID(text []byte) string {
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:])
}

// WithoutFirstConfig is the ID of the same schematic without a configuration for the first boot. text
// is the schematic, as images have it.
func WithoutFirstConfig(id, text string) string {
	var s schematic
	if yaml.Unmarshal([]byte(text), &s) != nil || s.Customization.FirstConfig == "" {
		return id
	}
	s.Customization.FirstConfig = ""
	return schematicID(s.text())
}

// SmallestRoot is the size of the smallest root volume; 0 without Instances.
func (e *Estate) SmallestRoot() Size {
	var least Size
	for _, n := range e.PossibleNodes() {
		if n.Metal == nil && (least == 0 || n.Disk.Size < least) {
			least = n.Disk.Size
		}
	}
	return least
}

// MakesImage says whether bastide makes the nodes' image, instead of using a snapshot that
// the file names.
func (t Talos) MakesImage() bool { return t.Snapshot == "" && t.Version != "" }
