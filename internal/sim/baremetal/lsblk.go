package baremetal

import (
	"encoding/json"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"slices"
	"strings"

	"mvdan.cc/sh/v3/interp"

	"bastide/internal/sim/talosdisk"
)

// row is a device with all columns that lsblk knows here. All are in util-linux 2.34.
type row = map[string]any

// device is a disk, a partition or an array as lsblk sees it.
func device(name, kind string, size int64) row {
	return row{"name": name, "kname": name, "path": "/dev/" + name, "size": size, "type": kind, "ro": false, "rm": false, "rota": false,
		"tran": nil, "model": nil, "serial": nil, "wwn": nil, "hctl": nil, "partlabel": nil, "fstype": nil, "label": nil,
		"mountpoint": nil}
}

func (r *rescue) disk(d attached) row {
	transport := map[string]string{"NVMe": "nvme", "MMC": "mmc"}[d.Kind]
	disk := device(d.name, "disk", d.SizeBytes)
	if transport == "" {
		transport = "sata"
		disk["hctl"] = fmt.Sprintf("%d:0:0:0", d.port)
	}
	own := crc32.ChecksumIEEE([]byte(r.machine.ServerID + d.Device))
	disk["tran"] = transport
	disk["rota"] = d.Kind == "HDD"
	disk["model"] = "Simulated_" + d.Kind // udev replaces spaces
	disk["serial"] = fmt.Sprintf("SIM%08X", own)
	disk["wwn"] = fmt.Sprintf("0x5002538e%08x", own)
	f, err := os.Open(r.file(d))
	if err != nil {
		return disk
	}
	defer f.Close()
	if kind := signatureAt(f, 0); kind != "" {
		disk["fstype"] = kind
	}
	parts := r.partRows(d)
	for _, p := range talosdisk.Partitions(f) {
		part := device(d.partition(p.Number), "part", p.Size)
		part["partlabel"] = p.Name
		if kind := signatureAt(f, p.Start); kind != "" {
			part["fstype"] = kind
		}
		if part["fstype"] == raidMember && r.hasRAID() {
			array := device(fmt.Sprint("md", 130-p.Number), "raid1", p.Size)
			array["fstype"] = "ext4"
			part["children"] = []row{array}
		}
		parts = append(parts, part)
	}
	disk["children"] = parts
	return disk
}

// ls lists the one folder that has links: the disks by their ports.
func (r *rescue) ls(hc interp.HandlerContext, args []string) error {
	if !slices.Equal(args, []string{"-l", "/dev/disk/by-path"}) {
		return failure(hc, "ls: the simulated one knows only -l /dev/disk/by-path")
	}
	text := "total 0\n"
	for _, d := range attach(r.machine) {
		port := fmt.Sprintf("pci-0000:00:1f.2-ata-%d", d.port+1)
		if d.Kind == "NVMe" {
			port = fmt.Sprintf("pci-0000:%02x:00.0-nvme-1", d.port+1)
		}
		text += fmt.Sprintf("lrwxrwxrwx 1 root root 9 Jan  1 00:00 %s -> ../../%s\n", port, d.name)
	}
	_, err := io.WriteString(hc.Stdout, text)
	return err
}

// lsblkOptions are those that the region's lsblk knows.
type lsblkOptions struct {
	json, bytes, noHeading, noParts bool
	columns                         []string
}

func (o *lsblkOptions) parse(args []string) error {
	flags := map[string]*bool{"--json": &o.json, "-J": &o.json, "--bytes": &o.bytes, "-b": &o.bytes, "--noheadings": &o.noHeading, "-n": &o.noHeading,
		"--nodeps": &o.noParts, "-d": &o.noParts}
	o.columns = []string{"name", "size", "ro", "type", "mountpoint"}
	for i := 0; i < len(args); i++ {
		if set, ok := flags[args[i]]; ok {
			*set = true
		} else if (args[i] == "-o" || args[i] == "--output") && i+1 < len(args) {
			i++
			o.columns = strings.Split(strings.ToLower(args[i]), ",")
		} else {
			return fmt.Errorf("the simulated one does not know %q", args[i])
		}
	}
	for _, c := range o.columns {
		if _, ok := device("", "", 0)[c]; !ok {
			return fmt.Errorf("unknown column: %s", c)
		}
	}
	return nil
}

// pick keeps the columns that are asked for.
func (o *lsblkOptions) pick(from row) row {
	out := row{}
	for _, c := range o.columns {
		out[c] = from[c]
		if c == "size" && !o.bytes {
			out[c] = fmt.Sprintf("%.1fG", float64(from[c].(int64))/(1<<30))
		}
	}
	return out
}

// show picks the columns of devices and of what is on them, as a tree and as lines.
func (o *lsblkOptions) show(devices []row) (tree, lines []row) {
	tree = []row{}
	for _, d := range devices {
		top := o.pick(d)
		tree = append(tree, top)
		lines = append(lines, top)
		if parts, _ := d["children"].([]row); len(parts) > 0 && !o.noParts {
			children, more := o.show(parts)
			top["children"] = children
			lines = append(lines, more...)
		}
	}
	return tree, lines
}

// lsblk lists the disks and their partitions.
func (r *rescue) lsblk(hc interp.HandlerContext, args []string) error {
	var o lsblkOptions
	if err := o.parse(args); err != nil {
		fmt.Fprintf(hc.Stderr, "lsblk: %v\n", err)
		return interp.ExitStatus(1)
	}
	all := attach(r.machine)
	slices.SortFunc(all, func(a, b attached) int { return strings.Compare(a.name, b.name) })
	var found []row
	for _, d := range all {
		found = append(found, r.disk(d))
	}
	tree, lines := o.show(found)
	if o.json {
		return json.NewEncoder(hc.Stdout).Encode(row{"blockdevices": tree})
	}
	if !o.noHeading {
		fmt.Fprintln(hc.Stdout, strings.ToUpper(strings.Join(o.columns, " ")))
	}
	for _, line := range lines {
		var cells []string
		for _, c := range o.columns {
			cells = append(cells, fmt.Sprint(line[c]))
		}
		fmt.Fprintln(hc.Stdout, strings.Join(cells, " "))
	}
	return nil
}
