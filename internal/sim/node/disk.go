package node

import (
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"bastide/internal/sim/hardware"
)

const (
	mib = int64(1) << 20
	// imageSize is the size of the amd64 disk image: EFI, BIOS, BOOT with both boot
	// entries, and META.
	imageSize = 4247 * mib
	// stateSize is the size of the STATE partition, which the first boot with a
	// configuration creates.
	stateSize = 100 * mib
	// smallestEphemeral is Talos's minimum for an EPHEMERAL volume.
	smallestEphemeral = 2048 * mib
)

// installed is a boot entry from the disk image or from an upgrade.
type installed struct {
	Version    string   `json:"version"`
	Schematic  string   `json:"schematic"`
	Extensions []string `json:"extensions"`
	KernelArgs []string `json:"kernelArgs,omitempty"` // the schematic's own
	// Platform is the image's platform; empty means metal.
	Platform string `json:"platform,omitempty"`
	Text     string `json:"text,omitempty"`   // the schematic itself
	Arch     string `json:"arch,omitempty"`   // its processor, as in hardware.Machine
	Suffix   int    `json:"suffix,omitempty"` // the 1 of Talos-v1.13.5~1.efi
}

func (i installed) platform() string {
	if i.Platform == "" {
		return "metal"
	}
	return i.Platform
}

// embedded is the configuration that the schematic adds to the image. It may be incomplete.
func (i installed) embedded() string { return hardware.TalosImage{Text: i.Text}.Embedded() }

// table is the content of a disk. It is in disk.json in the volume's folder, next to
// the folders of its file systems, state and ephemeral.
type table struct {
	Boot     *installed `json:"boot,omitempty"`     // nil: not a Talos disk
	Previous *installed `json:"previous,omitempty"` // the other boot entry
	ChosenBy string     `json:"chosenBy,omitempty"` // the server whose firmware knows which of the two is Boot
	UserMeta [3]string  `json:"userMeta,omitzero"`  // the keys of META that Talos leaves to its users
	State    bool       `json:"state,omitempty"`
	// EphemeralSize is the size of the EPHEMERAL partition in bytes, 0 for none.
	EphemeralSize int64 `json:"ephemeralSize,omitempty"`
	// What opens the two partitions, if they are encrypted, and what META says about STATE: the
	// configuration, which knows it too, is on STATE.
	StateKeys     []string `json:"stateKeys,omitempty"`
	EphemeralKeys []string `json:"ephemeralKeys,omitempty"`
	Meta          []string `json:"meta,omitempty"`
	// UUIDOverride is in META too, and outlives a wipe of STATE and an upgrade.
	UUIDOverride string `json:"uuidOverride,omitempty"`
	// Dedicated are the partitions of ETCD, CRI, KUBELET and LOG, by label.
	Dedicated map[string]partition `json:"dedicated,omitempty"`
}

// disk is a volume of a machine during one boot.
type disk struct {
	table
	dir  string
	dev  string // such as /dev/vda
	id   string // such as vda
	vol  hardware.Volume
	boot bool
	uuid string // of the machine

	running *installed // what the machine booted; an upgrade changes Boot
	kexec   bool       // Talos itself started this boot, without the firmware
}

// disks are all disks of a machine in the order of their device names.
type disks []*disk

// openDisks reads the disks of a machine. It fails if the firmware finds no boot entry.
func openDisks(f *Farm, hw hardware.Machine, q quirks) (disks, error) {
	var all disks
	for _, v := range hw.Volumes {
		d := &disk{dir: f.volumeDir(v.ID), vol: v}
		if err := d.load(); err != nil {
			return nil, err
		}
		all = append(all, d)
	}
	if len(all) == 0 {
		return nil, errors.New("no disk")
	}
	if all[0].Boot == nil {
		return nil, fmt.Errorf("disk %s holds no operating system", all[0].vol.ID)
	}
	if all[0].Boot.Arch != hw.Arch {
		return nil, fmt.Errorf("the system on disk %s is for another processor", all[0].vol.ID)
	}
	all[0].boot = true
	all.takeUUID(hw)
	if err := errors.Join(all[0].bootOn(hw.ServerID), all.forget(q.Forget)); err != nil {
		return nil, err
	}
	if sys := all[0]; q.FallBack && sys.Previous != nil {
		sys.Boot, sys.Previous = sys.Previous, sys.Boot
		if err := sys.save(); err != nil {
			return nil, err
		}
	}
	all[0].running = all[0].Boot
	if q.DiskOrder {
		for i, j := 0, len(all)-1; i < j; i, j = i+1, j-1 {
			all[i], all[j] = all[j], all[i]
		}
	}
	for i, d := range all {
		if d.id = d.vol.Device; d.id == "" {
			d.id = fmt.Sprintf("vd%c", 'a'+i)
		}
		d.dev = "/dev/" + d.id
	}
	return all, nil
}

// system is the disk that the machine booted from.
func (ds disks) system() *disk {
	for _, d := range ds {
		if d.boot {
			return d
		}
	}
	return ds[0]
}

// ephemeral is the disk with the EPHEMERAL partition, nil when there is none.
func (ds disks) ephemeral() *disk {
	for _, d := range ds {
		if d.EphemeralSize > 0 {
			return d
		}
	}
	return nil
}

// dataDisks is what forget takes for all disks but the system disk.
const dataDisks = "data disks"

// forget deletes the data that a fault script removes at a boot.
func (ds disks) forget(what string) error {
	eph := ds.ephemeral()
	switch {
	case what == "state":
		return ds.system().wipe("STATE")
	case what == dataDisks:
		var err error
		for _, d := range ds {
			if !d.boot {
				err = errors.Join(err, d.wipe(""))
			}
		}
		return err
	case what == "ephemeral" && eph != nil:
		return eph.wipe("EPHEMERAL")
	case what == "etcd" && eph != nil:
		return os.RemoveAll(ds.etcdFolder(eph.ephemeralDir()))
	}
	return nil
}

func (d *disk) load() error {
	if err := os.MkdirAll(d.dir, 0o700); err != nil {
		return err
	}
	raw, err := os.ReadFile(filepath.Join(d.dir, "disk.json"))
	if errors.Is(err, fs.ErrNotExist) {
		if img := d.vol.Image; img != nil {
			d.Boot = &installed{img.Version, img.Schematic, img.Extensions, img.KernelArgs, img.Platform, img.Text,
				img.Arch, 0}
			return d.save()
		}
		return nil
	}
	if err != nil {
		return err
	}
	if err := json.Unmarshal(raw, &d.table); err != nil {
		return fmt.Errorf("reading the partitions of volume %s: %w", d.vol.ID, err)
	}
	return nil
}

func (d *disk) save() error {
	raw, err := json.Marshal(d.table)
	if err != nil {
		return err
	}
	return replaceFile(filepath.Join(d.dir, "disk.json"), raw)
}

// free is the room for a new EPHEMERAL partition.
func (d *disk) free() int64 {
	if d.EphemeralSize > 0 {
		return 0
	}
	size := d.vol.SizeBytes
	for _, p := range d.Dedicated {
		size -= p.Size
	}
	if d.boot {
		return size - imageSize - stateSize
	}
	return size - 2*mib
}

func (d *disk) stateFile() string    { return filepath.Join(d.dir, "state", "config.yaml") }
func (d *disk) ephemeralDir() string { return filepath.Join(d.dir, "ephemeral") }

// savedConfig returns the configuration on the STATE partition, nil for none.
func (d *disk) savedConfig() ([]byte, error) {
	raw, err := os.ReadFile(d.stateFile())
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	return raw, err
}

// identity is the node's random ID, kept on STATE.
func (d *disk) identity() (string, error) {
	file := filepath.Join(filepath.Dir(d.stateFile()), "node-identity")
	raw, err := os.ReadFile(file)
	if errors.Is(err, fs.ErrNotExist) {
		raw = []byte(rand.Text())
		err = replaceFile(file, raw)
	}
	return string(raw), err
}

// saveConfig writes the configuration to the STATE partition, and creates that if
// necessary.
func (d *disk) saveConfig(raw []byte) error {
	if err := os.MkdirAll(filepath.Dir(d.stateFile()), 0o700); err != nil {
		return err
	}
	if !d.State {
		if err := d.makesKey(); err != nil {
			return err
		}
		d.State, d.StateKeys = true, keysOf(d.Meta, d.uuid)
		if err := d.save(); err != nil {
			return err
		}
	}
	return replaceFile(d.stateFile(), raw)
}

// wipe empties a partition, or the whole disk without a label.
func (d *disk) wipe(label string) error {
	switch label {
	case "STATE":
		d.State, d.StateKeys, d.Meta = false, nil, nil
		return errors.Join(os.RemoveAll(filepath.Dir(d.stateFile())), d.save())
	case "EPHEMERAL":
		d.EphemeralSize, d.EphemeralKeys = 0, nil
		return errors.Join(os.RemoveAll(d.ephemeralDir()), d.save())
	case "":
		labels := slices.Collect(maps.Keys(d.Dedicated))
		d.table = table{}
		return errors.Join(os.RemoveAll(filepath.Dir(d.stateFile())), os.RemoveAll(d.ephemeralDir()),
			os.RemoveAll(filepath.Join(d.dir, userVolumesFile)), d.wipeDedicated(labels...))
	}
	if mayBeDedicated(label) {
		return d.wipeDedicated(label)
	}
	return nil
}

// replaceFile writes a file so that a reader sees either the old or the new content.
func replaceFile(name string, data []byte) error {
	tmp := name + ".new"
	if err := os.WriteFile(tmp, data, 0o600); err != nil {
		return err
	}
	return os.Rename(tmp, name)
}
