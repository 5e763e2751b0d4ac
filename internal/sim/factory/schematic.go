package factory

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"go.yaml.in/yaml/v4"

	"bastide/internal/sim/hardware"
)

// schematic is a customisation in the Image Factory's form. Its id is the SHA-256 of the
// canonical form, with the fields in this order (the Factory's 1.5) and without empty
// ones.
type schematic struct {
	Owner         string        `yaml:"owner,omitempty"`
	Overlay       overlay       `yaml:"overlay,omitempty"`
	Customization customization `yaml:"customization"`
}

type overlay struct {
	Image   string         `yaml:"image"`
	Name    string         `yaml:"name"`
	Options map[string]any `yaml:"options,omitempty"`
}

type customization struct {
	MachineConfig string           `yaml:"embeddedMachineConfiguration,omitempty"`
	KernelArgs    []string         `yaml:"extraKernelArgs,omitempty"`
	Meta          []metaValue      `yaml:"meta,omitempty"`
	Extensions    systemExtensions `yaml:"systemExtensions,omitempty"`
	Bootloader    bootloader       `yaml:"bootloader,omitempty"`
	SecureBoot    secureBoot       `yaml:"secureboot,omitempty"`
	DiskImage     diskImage        `yaml:"diskImage,omitempty"`
}

type metaValue struct {
	Key   uint8  `yaml:"key"`
	Value string `yaml:"value"`
}

type systemExtensions struct {
	Official []string `yaml:"officialExtensions,omitempty"`
}

type secureBoot struct {
	EnrollKeys string `yaml:"enrollKeys,omitempty"`
	WellKnown  bool   `yaml:"includeWellKnownCertificates,omitempty"`
}

type diskImage struct {
	SectorSize uint `yaml:"sectorSize,omitempty"`
}

// bootloader is written in lower case; none is left out.
type bootloader string

// UnmarshalYAML takes the names in any case.
func (b *bootloader) UnmarshalYAML(n *yaml.Node) error {
	var s string
	if err := n.Decode(&s); err != nil {
		return err
	}
	switch s = strings.ToLower(s); s {
	case "none", "auto":
		s = ""
	case "dual-boot", "sd-boot", "grub":
	default:
		return fmt.Errorf("line %d: %q does not belong to DiskImageBootloader values", n.Line, s)
	}
	*b = bootloader(s)
	return nil
}

// parseSchematic reads a client's schematic. JSON is YAML too. It refuses unknown keys,
// and an owner, which only the enterprise edition has.
func parseSchematic(text []byte) (schematic, error) {
	var s schematic
	d := yaml.NewDecoder(bytes.NewReader(text))
	d.KnownFields(true)
	if err := d.Decode(&s); err != nil {
		if errors.Is(err, io.EOF) {
			err = errors.New("EOF")
		}
		return s, err
	}
	if s.Owner != "" {
		return s, errors.New("owner is an enterprise feature")
	}
	if keys := []string{"", "off", "manual", "if-safe", "force"}; !slices.Contains(keys, s.Customization.SecureBoot.EnrollKeys) {
		return s, fmt.Errorf("%q does not belong to SDBootEnrollKeys values", s.Customization.SecureBoot.EnrollKeys)
	}
	return s, nil
}

// canonical is the form that the id comes from.
func (s schematic) canonical() ([]byte, error) { return yaml.Marshal(s) }

func (s schematic) id() (string, error) {
	text, err := s.canonical()
	sum := sha256.Sum256(text)
	return hex.EncodeToString(sum[:]), err
}

// SchematicID is the id of a schematic with only extensions and kernel arguments, in the
// given order.
func SchematicID(extensions, kernelArgs []string) (string, error) {
	return schematic{Customization: customization{KernelArgs: kernelArgs, Extensions: systemExtensions{extensions}}}.id()
}

// Content is what the images of a schematic have, if a client has registered it.
func (s *Server) Content(id string) (hardware.TalosImage, bool) {
	one, known := s.schematic(id)
	text, err := one.canonical()
	return hardware.TalosImage{Schematic: id, Extensions: one.Customization.Extensions.Official,
		KernelArgs: one.Customization.KernelArgs,
		Text:       string(text)}, known && err == nil
}

// ContentOf is what the images of a schematic have.
func ContentOf(text string) (hardware.TalosImage, error) {
	one, err := parseSchematic([]byte(text))
	if err != nil {
		return hardware.TalosImage{}, err
	}
	id, err := one.id()
	return hardware.TalosImage{Schematic: id, Extensions: one.Customization.Extensions.Official,
		KernelArgs: one.Customization.KernelArgs, Text: text}, err
}
