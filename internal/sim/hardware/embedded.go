package hardware

import "go.yaml.in/yaml/v4"

// Embedded is the configuration that the schematic adds to the image. It may be incomplete.
func (i TalosImage) Embedded() string {
	var schematic struct {
		Customization struct {
			Config string `yaml:"embeddedMachineConfiguration"`
		}
	}
	_ = yaml.Unmarshal([]byte(i.Text), &schematic) // the Factory wrote it
	return schematic.Customization.Config
}
