package hardware

import (
	"slices"
	"testing"
)

func TestAnEmbeddedConfigurationIsAnExtension(t *testing.T) {
	for text, want := range map[string][]string{
		"customization: {}": {"schematic"},
		"customization: {embeddedMachineConfiguration: rules}": {"schematic", "embedded-config"},
	} {
		var got []string
		for _, layer := range (TalosImage{Schematic: "id", Text: text}).Layers() {
			got = append(got, layer.Metadata.Name)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s has the extensions %v, want %v", text, got, want)
		}
	}
}
