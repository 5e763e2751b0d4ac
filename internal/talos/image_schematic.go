package talos

import (
	"go.yaml.in/yaml/v4"

	"bastide/internal/estate"
	"bastide/internal/poll/once"
)

// imageSchematic is the schematic that an image of the Image Factory carries.
type imageSchematic struct{ id, text string }

// schematicContents is what a schematic says about its image.
type schematicContents struct {
	withoutFirstConfig     string // the ID without the configuration for the first boot
	readable               bool   // the lists are known
	extensions, kernelArgs []string
}

// parseSchematic parses a schematic. All nodes with that image share the result.
var parseSchematic = once.PerKey(func(s imageSchematic) schematicContents {
	var parsed struct {
		Customization struct {
			KernelArgs []string `yaml:"extraKernelArgs"`
			Extensions struct {
				Official []string `yaml:"officialExtensions"`
			} `yaml:"systemExtensions"`
		} `yaml:"customization"`
	}
	readable := s.text != "" && yaml.Unmarshal([]byte(s.text), &parsed) == nil

	return schematicContents{
		withoutFirstConfig: estate.WithoutFirstConfig(s.id, s.text),
		readable:           readable,
		extensions:         parsed.Customization.Extensions.Official,
		kernelArgs:         parsed.Customization.KernelArgs,
	}
})
