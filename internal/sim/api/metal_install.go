package api

import (
	"fmt"
	"strings"
	"time"
)

// metalInstall is an operating system that Scaleway installs. The region only writes its
// partitions: such a server runs nothing.
type metalInstall struct {
	OS          string   `json:"os_id"`
	Hostname    string   `json:"hostname"`
	Keys        []string `json:"ssh_key_ids"`
	ServiceUser string   `json:"service_user"`
	Schema      any      `json:"partitioning_schema"`
	Status      string   `json:"-"` // to_install, installing, completed
}

// When an installation has got how far, as recorded.
const (
	installBegins = 30 * time.Second
	installPings  = 33 * time.Second
	installEnds   = 6 * time.Minute
)

func installMetalServer(c *call, s *metalServer) error {
	var in metalInstall
	if err := c.decode(&in); err != nil {
		return err
	}
	if err := s.delivered(); err != nil {
		return err
	}
	if err := c.install(s, in); err != nil {
		return err
	}
	s.Turn++
	s.Boot = "normal"
	s.Password = ""
	s.RescueKeys = nil
	change(c.world, c.MetalServers, s)
	c.installs(s)
	return nil
}

// install checks an installation and notes it.
func (c *call) install(s *metalServer, in metalInstall) error {
	if _, ok := findRow(metalCatalogue().oss, "id", in.OS); !ok {
		return invalid("os_id", "constraint", "OS "+in.OS+" does not exist")
	}
	if err := c.knownKeys(in.Keys); err != nil {
		return err
	}
	if in.Schema == nil {
		in.Schema = defaultSchema(s.offer().Disks)
	}
	in.Status = "to_install"
	s.Install = &in
	return nil
}

func (w *world) installs(s *metalServer) {
	w.stages(
		s.step(installBegins, func(w *world, s *metalServer) {
			s.Install.Status, s.Named = "installing", true
			m := w.metal(s)
			m.Installs = true
			w.region.effects.metalOn(m)
		}),
		s.step(installPings, func(_ *world, s *metalServer) { s.Pings = true }),
		s.step(installEnds, func(_ *world, s *metalServer) { s.Install.Status = "completed" }))
}

func (s *metalServer) installed() bool { return s.Install != nil && s.Install.Status == "completed" }

func (s *metalServer) viewInstall() doc {
	i := s.Install
	os, _ := findRow(metalCatalogue().oss, "id", i.OS)
	return doc{"os_id": i.OS, "hostname": i.Hostname, "ssh_key_ids": list(i.Keys), "status": i.Status, "user": os["user"],
		"service_user": i.ServiceUser, "service_url": "", "partitioning_schema": i.Schema}
}

// defaultSchema mirrors the system on the first two disks.
func defaultSchema(disks []metalDisk) doc {
	const uefi, swap, boot = 512 << 20, 4 << 30, 512 << 20
	devices := diskNames(disks)
	if len(devices) > 2 {
		devices = devices[:2]
	}
	out, members := []doc{}, map[string][]string{}
	for i, device := range devices {
		parts, free := []doc{}, disks[i].Size
		part := func(label string, size int64) {
			free -= size
			parts = append(parts, doc{"label": label, "number": len(parts) + 1, "size": size, "use_all_available_space": false})
			members[label] = append(members[label], partition(device, len(parts)))
		}
		if i == 0 {
			part("uefi", uefi)
		}
		part("swap", swap)
		part("boot", boot)
		part("root", free&^(1<<20-1))
		out = append(out, doc{"device": device, "partitions": parts})
	}
	raid := func(name, label string) doc {
		return doc{"name": name, "level": "raid_level_1", "devices": members[label]}
	}
	mount := func(device, format, at string) doc { return doc{"device": device, "format": format, "mountpoint": at} }
	return doc{"disks": out, "raids": []doc{raid("/dev/md0", "boot"), raid("/dev/md1", "root")}, "zfs": doc{"pools": []doc{}},
		"filesystems": []doc{mount(members["uefi"][0], "fat32", "/boot/efi"), mount("/dev/md0", "ext4", "/boot"), mount("/dev/md1", "ext4", "/")}}
}

// diskNames are the devices of a server's disks.
func diskNames(disks []metalDisk) []string {
	var out []string
	for i, d := range disks {
		switch d.Kind {
		case "NVMe":
			out = append(out, fmt.Sprintf("/dev/nvme%dn1", i))
		case "MMC":
			out = append(out, fmt.Sprintf("/dev/mmcblk%d", i))
		default:
			out = append(out, "/dev/sd"+string(rune('a'+i)))
		}
	}
	return out
}

// partition is the device of a disk's partition.
func partition(disk string, n int) string {
	if strings.ContainsAny(disk[len(disk)-1:], "0123456789") {
		disk += "p"
	}
	return fmt.Sprint(disk, n)
}
