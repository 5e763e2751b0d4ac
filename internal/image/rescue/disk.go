package rescue

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"path"
	"regexp"
	"slices"
	"strings"
)

// listDisksCommand lists the disks and what is on them. The lsblk of Ubuntu 20.04 has all these columns.
const listDisksCommand = "lsblk --json --bytes --output " +
	"NAME,PATH,SIZE,TYPE,RO,RM,TRAN,MODEL,SERIAL,WWN,HCTL,PARTLABEL,FSTYPE,LABEL"

// listPortsCommand lists links from the ports to the disks.
const listPortsCommand = "ls -l /dev/disk/by-path"

// Disk is a disk as lsblk shows it.
type Disk struct {
	volume
	ReadOnly  flag   `json:"ro"`
	Removable flag   `json:"rm"`
	Transport string `json:"tran"`
	Model     string `json:"model"`
	Serial    string `json:"serial"`
	WWN       string `json:"wwn"`
	HCTL      string `json:"hctl"`
	// Port is where it is plugged in; empty if the system does not say.
	Port string `json:"-"`
	// ID is its serial number, WWN or port: the first that no other disk of the server has. It may be empty.
	ID string `json:"-"`
	// name is the path that it would have if Linux named equal disks in the order of their ports.
	name string
}

// volume is a disk or something on it, such as a partition or a RAID.
type volume struct {
	Path   string   `json:"path"` // in this boot
	Size   number   `json:"size"`
	Type   string   `json:"type"` // disk, loop, rom, part, raid1, lvm
	Name   string   `json:"partlabel"`
	Format string   `json:"fstype"`
	Label  string   `json:"label"`
	Parts  []volume `json:"children"`
}

// number and flag are texts in older versions of lsblk.
type (
	number int64
	flag   bool
)

func (n *number) UnmarshalJSON(b []byte) error {
	return json.Unmarshal(bytes.Trim(b, `"`), (*int64)(n))
}

func (f *flag) UnmarshalJSON(b []byte) error {
	*f = string(b) == "true" || string(b) == `"1"`
	return nil
}

var device = regexp.MustCompile(`^/dev/[a-z]+[a-z0-9]*$`)

// Disks lists the disks that can be written, in the order of their ports.
func (s *System) Disks(ctx context.Context) ([]Disk, error) {
	text, err := s.Root(ctx, listDisksCommand, nil) // without udev, only root learns what is on a disk
	if err != nil {
		return nil, fmt.Errorf("lsblk failed: %w", err)
	}
	links, err := s.Run(ctx, listPortsCommand)
	if err != nil && !commandFailed(err) { // the folder may be missing
		return nil, err
	}
	return parseDisks(text, links)
}

// parseDisks reads what lsblk and ls say. It leaves out what is no disk or cannot be written.
func parseDisks(text, links []byte) ([]Disk, error) {
	var list struct {
		All []Disk `json:"blockdevices"`
	}
	if err := json.Unmarshal(text, &list); err != nil {
		return nil, fmt.Errorf("lsblk does not list the disks: %w", err)
	}
	disks := slices.DeleteFunc(list.All, func(d Disk) bool {
		return d.Type != "disk" || bool(d.ReadOnly || d.Removable) || !device.MatchString(d.Path) || d.Size <= 0
	})
	ports := map[string]string{}
	for line := range strings.Lines(string(links)) {
		if f := strings.Fields(line); len(f) > 3 && f[len(f)-2] == "->" {
			ports["/dev/"+path.Base(f[len(f)-1])] = f[len(f)-3]
		}
	}
	for i, d := range disks {
		disks[i].Port = cmp.Or(ports[d.Path], d.HCTL)
	}
	for i := range disks {
		disks[i].ID = identify(disks, disks[i])
	}
	slices.SortStableFunc(disks, func(a, b Disk) int {
		return cmp.Or(compareNatural(cmp.Or(a.Port, "~"), cmp.Or(b.Port, "~")), strings.Compare(a.ID, b.ID))
	})
	for i := range disks {
		disks[i].name = nameByPort(disks, disks[i])
	}
	return disks, nil
}

var (
	digits   = regexp.MustCompile(`[0-9]+`)
	notInTag = regexp.MustCompile(`[^A-Za-z0-9._:-]+`)
)

// compareNatural orders texts such that port 2 comes before port 10. It leaves addresses on the PCI bus as they are:
// those are hexadecimal, and have one length.
func compareNatural(a, b string) int {
	key := func(text string) string {
		bus := ""
		if n := len("pci-0000:00:00.0"); strings.HasPrefix(text, "pci-") && len(text) >= n {
			bus, text = text[:n], text[n:]
		}
		return bus + digits.ReplaceAllStringFunc(text, func(n string) string { return fmt.Sprintf("%020s", n) })
	}
	return strings.Compare(key(a), key(b))
}

// ids are what may identify a disk, as a tag can hold them.
func (d Disk) ids() (out []string) {
	for _, id := range []string{d.Serial, d.WWN, d.Port} {
		if id = notInTag.ReplaceAllString(strings.TrimSpace(id), "_"); id != "" {
			out = append(out, id[max(0, len(id)-64):])
		}
	}
	return out
}

// withID are the disks that have an ID. The volumes of a RAID controller share its serial number.
func withID(disks []Disk, id string) []Disk {
	return filterDisks(disks, func(d Disk) bool { return slices.Contains(d.ids(), id) })
}

// identify returns the first ID of a disk that no other disk has, or the empty string.
func identify(disks []Disk, d Disk) string {
	for _, id := range d.ids() {
		if len(withID(disks, id)) == 1 {
			return id
		}
	}
	return ""
}

// nameByPort gives a disk a path that is the same after each boot. Linux names disks in the order in which they answer,
// so this sorts the paths of all disks of the same size and transport, and assigns them in the order of the ports.
func nameByPort(disks []Disk, d Disk) string {
	var paths []string
	for _, other := range disks {
		if other.Size == d.Size && other.Transport == d.Transport {
			paths = append(paths, other.Path)
		}
	}
	place := slices.Index(paths, d.Path)
	slices.SortFunc(paths, func(a, b string) int { return cmp.Or(cmp.Compare(len(a), len(b)), strings.Compare(a, b)) })
	return paths[place]
}

func filterDisks(disks []Disk, keep func(Disk) bool) []Disk {
	return slices.DeleteFunc(slices.Clone(disks), func(d Disk) bool { return !keep(d) })
}

// label is how a user names a disk.
func (d Disk) label() string { return cmp.Or(d.ID, d.Path) }

// String describes a disk such that a rule can be written for it.
func (d Disk) String() string {
	return fmt.Sprintf("disk %s (%s)", d.label(),
		printable(fmt.Sprintf("%s %s %s, now %s", size(d.Size), d.Transport, d.Model, d.Path)))
}

var unprintable = regexp.MustCompile(`[\s\pC]+`)

// printable turns a text into one line without control characters, because a disk's labels come from its last owner.
func printable(text string) string { return strings.TrimSpace(unprintable.ReplaceAllString(text, " ")) }

func size(n number) string {
	if n < 1e9 {
		return fmt.Sprintf("%.0f MB", float64(n)/1e6)
	}
	return fmt.Sprintf("%.0f GB", float64(n)/1e9)
}

// hasTalos reports whether a disk has the partitions of a Talos that has been installed there.
func (d Disk) hasTalos() bool {
	return slices.ContainsFunc(d.Parts, func(p volume) bool { return p.Name == "META" || p.Name == "STATE" })
}

// hasData reports whether a disk has a partition, or a signature such as that of a file system.
func (d Disk) hasData() bool { return d.Format != "" || len(d.Parts) > 0 }

// contains reports whether a volume, or anything on it, passes a test.
func (v volume) contains(is func(volume) bool) bool {
	return is(v) || slices.ContainsFunc(v.Parts, func(p volume) bool { return p.contains(is) })
}

// sharesRAID reports whether one RAID runs on both disks. The half that stays would be broken, and might boot.
func (d Disk) sharesRAID(other Disk) bool {
	return d.contains(func(raid volume) bool {
		return strings.HasPrefix(raid.Type, "raid") && other.contains(func(v volume) bool { return v.Path == raid.Path })
	})
}

// content says what is on a disk.
func (d Disk) content() string {
	if d.hasTalos() {
		return "a Talos that bastide did not write, perhaps with the data of another cluster"
	}
	if d.Format != "" {
		return d.describe()
	}
	var parts []string
	for _, p := range d.Parts {
		parts = append(parts, p.describe())
	}
	return "the partitions " + strings.Join(parts, ", ")
}

func (v volume) describe() string {
	text := printable(fmt.Sprintf("%s %s of %s", cmp.Or(v.Label, v.Name), cmp.Or(v.Format, v.Type), size(v.Size)))
	if v.Format != "" && len(v.Parts) > 0 {
		text += " with " + v.Parts[0].describe()
	}
	return text
}
