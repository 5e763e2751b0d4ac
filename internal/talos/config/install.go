package config

import (
	"fmt"

	"github.com/siderolabs/talos/pkg/machinery/config"
	"github.com/siderolabs/talos/pkg/machinery/config/configloader"
	"github.com/siderolabs/talos/pkg/machinery/config/types/v1alpha1"

	"bastide/internal/estate"
)

// Talos's installer validates the configuration of a running node before it upgrades it. On the platform metal,
// it wants a disk there. It never uses that one: Talos gives it the disk that the node booted from.

// anyDisk is a minimum size so small that the selector matches every disk.
const anyDisk = estate.GB

// selector is how a configuration selects the disk to install to; empty if it does not.
func selector(p config.Provider) string {
	match, err := p.Machine().Install().DiskMatchExpression()
	switch {
	case err != nil:
		return err.Error()
	case match == nil:
		return ""
	}
	return match.String()
}

func lacksDisk(p config.Provider) bool {
	return p.Machine() != nil && p.Machine().Install().Disk() == "" && selector(p) == ""
}

// withDisk is a configuration that names a disk.
func withDisk(p config.Provider) (config.Provider, error) {
	if !lacksDisk(p) {
		return p, nil
	}
	return p.PatchV1Alpha1(func(c *v1alpha1.Config) error {
		if c.MachineConfig.MachineInstall == nil {
			return nil
		}
		return installDisk(c.MachineConfig, anyDisk)
	})
}

// installable names a disk for an Instance. It comes after the patches, so that one of theirs stays as it is.
func (r rules) installable(d draft) (_ draft, err error) {
	if r.node.Metal != nil {
		return d, nil
	}
	if d.Provider, err = withDisk(d.Provider); err != nil || !d.older.newer {
		d.older.Provider = d.Provider
		return d, err
	}
	d.older.Provider, err = withDisk(d.older.Provider)
	return d, err
}

// judge validates as Talos's installer does on the platform metal. That includes all that a node checks when it
// boots or gets a change, and all that the installer checks on other platforms.
func (r rules) judge(p config.Provider) (warnings []string, err error) {
	if r.node.Metal == nil {
		if p, err = withDisk(p); err != nil {
			return nil, err
		}
	}
	warnings, err = validate(p, metalMode{})
	if install := p.Machine().Install(); err != nil && len(install.ExtraKernelArgs()) > 0 && install.GrubUseUKICmdline() {
		err = fmt.Errorf("%w\nno upgrade would work: move machine.install.extraKernelArgs to talos.kernelArgs in the file",
			err)
	}
	return warnings, err
}

// keepNoDisk leaves a node without a disk in its configuration, as earlier versions of bastide wrote it, until it
// gets another installer. Before Talos 1.13, users upgrade with talosctl, so those nodes get a disk at once.
func keepNoDisk(want, have config.Provider) (kept config.Provider, changed bool, err error) {
	if !lacksDisk(have) {
		return want, false, nil
	}
	image := want.Machine().Install().Image()
	if image != have.Machine().Install().Image() || !Upgrades(image) {
		return want, false, nil
	}
	if named, err := withDisk(have); err != nil || selector(named) != selector(want) {
		return want, false, err
	}
	kept, err = want.PatchV1Alpha1(func(c *v1alpha1.Config) error {
		c.MachineConfig.MachineInstall.InstallDiskSelector = nil
		return nil
	})
	return kept, true, err
}

// Upgrades says whether bastide upgrades nodes that run a version of Talos. Earlier ones lack the calls.
func Upgrades(version string) bool { return !EarlierMinor(version, "v1.13.0") }

// ForInstaller is a node's configuration with a disk, and the same in all else; nil if it names one already.
func ForInstaller(text []byte) ([]byte, error) {
	p, err := configloader.NewFromBytes(text)
	if err != nil {
		return nil, fmt.Errorf("read the node's configuration: %w", err)
	}
	if !lacksDisk(p) {
		return nil, nil
	}
	if p, err = withDisk(p); err != nil {
		return nil, err
	}
	_, text, err = reread(p)
	return text, err
}
