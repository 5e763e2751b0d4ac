//go:build cluster || soak

package baremetal_test

import (
	"bytes"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"bastide/internal/sim/baremetal"
	"bastide/internal/sim/hardware"
	"bastide/internal/sim/talosdisk"
)

const diskSize = 1_024_209_543_168

// nodes records what is to run Talos.
type nodes struct {
	hardware.Machines
	on      []hardware.Machine
	deleted []string
}

func (n *nodes) PowerOn(m hardware.Machine) { n.on = append(n.on, m) }
func (n *nodes) PowerOff(string)            {}
func (n *nodes) Remove(string)              {}
func (n *nodes) DeleteVolume(id string)     { n.deleted = append(n.deleted, id) }

// A server boots the disk that has all bytes of an image, and no other.
func TestBootNeedsTheWholeImage(t *testing.T) {
	dir, ran := t.TempDir(), &nodes{}
	all := baremetal.New(baremetal.Options{Dir: dir, Nodes: ran})
	server := hardware.Metal{Machine: hardware.Machine{ServerID: "a", Name: "edge-01"},
		Disks: []hardware.MetalDisk{{Device: "nvme0n1", Kind: "NVMe", SizeBytes: diskSize}, {Device: "nvme1n1", Kind: "NVMe", SizeBytes: diskSize}}}
	server.BootDisk = 1
	all.PowerOn(server)
	if len(ran.on) != 0 {
		t.Fatalf("empty disks boot %+v", ran.on)
	}
	disk, err := os.OpenFile(filepath.Join(dir, "baremetal", "a", "disks", "nvme1n1"), os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer disk.Close()
	image, err := talosdisk.New(talosdisk.Label{Version: "v1.13.5", Platform: "metal"})
	if err != nil {
		t.Fatal(err)
	}
	write(t, disk, image)
	other := server
	other.BootDisk = 0
	all.PowerOn(other) // this firmware does not look at the second disk
	all.PowerOn(server)
	all.PowerOn(server)
	if len(ran.on) != 2 || len(ran.deleted) != 0 {
		t.Fatalf("%+v, deleted %v", ran.on, ran.deleted)
	}
	first, again := ran.on[0].Volumes, ran.on[1].Volumes
	if first[0].Device != "nvme1n1" || first[0].Image == nil || first[0].Image.Version != "v1.13.5" || first[1].Image != nil || again[0].ID != first[0].ID {
		t.Errorf("%+v, then %+v", first, again)
	}
	const place = 10 << 20 // in the EFI partition
	good := make([]byte, 1)
	if _, err := disk.ReadAt(good, place); err != nil {
		t.Fatal(err)
	}
	if _, err := disk.WriteAt([]byte{good[0] + 1}, place); err != nil {
		t.Fatal(err)
	}
	if _, err := talosdisk.Read(disk); !errors.Is(err, talosdisk.ErrNoTalos) {
		t.Fatalf("the test damages nothing: %v", err)
	}
	all.PowerOn(server)
	if len(ran.on) != 2 {
		t.Error("a damaged image boots")
	}
	if _, err := disk.WriteAt(good, place); err != nil {
		t.Fatal(err)
	}
	all.PowerOn(server)
	if len(ran.on) != 3 || ran.on[2].Volumes[0].ID == first[0].ID || len(ran.deleted) != 1 || ran.deleted[0] != first[0].ID {
		t.Errorf("a disk that was written again has the old node's data: %+v, deleted %v", ran.on, ran.deleted)
	}
	l := &lab{T: t, all: all, server: server}
	l.rescue()
	defer all.Close()
	if got := l.run(0, "lsblk -n -b -o NAME,PARTLABEL,SIZE"); !strings.Contains(got, "nvme1n1p4 META 1048576\n") || strings.Contains(got, "nvme0n1p") {
		t.Errorf("the rescue system sees\n%s", got)
	}
}

// write copies a disk and leaves out what is empty.
func write(t *testing.T, to io.WriterAt, image io.ReaderAt) {
	t.Helper()
	part, empty := make([]byte, 8<<20), make([]byte, 8<<20)
	for at := int64(0); at < talosdisk.Size; at += int64(len(part)) {
		n, err := image.ReadAt(part, at)
		if err != nil && err != io.EOF {
			t.Fatal(err)
		}
		if bytes.Equal(part[:n], empty[:n]) {
			continue
		}
		if _, err := to.WriteAt(part[:n], at); err != nil {
			t.Fatal(err)
		}
	}
}
