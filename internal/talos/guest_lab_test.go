//go:build linux && soak

package talos

import (
	"fmt"
	"io"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"bastide/internal/estate"
	diskimage "bastide/internal/image"
	"bastide/internal/plan/blueprint"
	"bastide/internal/sim/metal"
	"bastide/internal/talos/config"
	"bastide/internal/vault"
)

// consolesVariable names the folder for the guests' consoles. make disks sets it.
const consolesVariable = "BASTIDE_TEST_CONSOLES"

const firstServer, secondServer = "a7ab9055-5fe2-4009-afd0-7787399e6755", "0c1d2e3f-61b4-4c7a-9e58-d20f43a6b981"

// guestLab is an estate whose first control plane node is a virtual machine.
type guestLab struct {
	dir       string
	estate    *estate.Estate
	node      estate.Node
	bundle    *vault.Bundle
	graph     *blueprint.Graph
	addresses metal.GuestAddresses
	network   *metal.GuestNetwork
}

func needGuests(t *testing.T) {
	t.Helper()
	if os.Getenv(consolesVariable) == "" {
		t.Skip("it needs qemu and the whole machine: run `make disks`")
	}
}

func newGuestLab(t *testing.T, e *estate.Estate, first metal.FirstInterface) *guestLab {
	t.Helper()
	needGuests(t)
	l := &guestLab{dir: labFolder(t), estate: e, node: e.Nodes()[0]}
	l.bundle = l.keptBundle(t)
	var err error
	l.graph, err = blueprint.Build(e, nil, nil)
	fatalIf(t, err)
	l.addresses = metal.GuestAddresses{Gateway: netip.PrefixFrom(e.DoorAddress(), e.Network.CIDR.Bits()),
		Guest: config.AddressesOf(l.graph, e, netip.Addr{}).Nodes[l.node.Name], Neighbour: e.DoorAddress().Prev(),
		First: first}
	l.network, err = metal.NewGuestNetwork(t.TempDir(), l.addresses)
	fatalIf(t, err)
	t.Cleanup(l.network.Close)
	return l
}

// system builds a version of Talos with the node's firewall for the first boot. The folder has disk.raw and installer.tar.
func (l *guestLab) system(t *testing.T, version string) (folder string) {
	t.Helper()
	minor := version[1:strings.LastIndex(version, ".")]
	image := l.estate.ImageOf(l.node)
	return outputOf(t, "../../tools/guest/build.sh", minor, image.FirstConfig, string(image.Schematic()))
}

// newServer has the qcow2 file that bastide would upload, on a volume of the node's size.
func (l *guestLab) newServer(t *testing.T, dir string) metal.Guest {
	t.Helper()
	raw, err := os.Open(filepath.Join(l.system(t, l.estate.Talos.Version), "disk.raw"))
	fatalIf(t, err)
	defer func() { _ = raw.Close() }()
	file, err := os.Create(filepath.Join(dir, "image.qcow2"))
	fatalIf(t, err)
	_, err = file.Seek(diskimage.HeadSize, io.SeekStart)
	fatalIf(t, err)
	_, err = diskimage.Convert(t.Context(), raw, imageFile{file}, diskimage.Options{})
	fatalIf(t, err)
	fatalIf(t, file.Close())
	server := overlayIn(t, dir, metal.Guest{UUID: firstServer, Disks: []string{file.Name()}, Variables: metal.NewVariables})
	resizeDisk(t, server.Disks[0], l.node.Disk.Size)
	if second := l.node.Ephemeral; second != nil {
		server.Disks = append(server.Disks, filepath.Join(dir, "second.qcow2"))
		outputOf(t, "qemu-img", "create", "-f", "qcow2", server.Disks[1], fmt.Sprint(uint64(second.Size)))
	}
	return server
}

// imageFile takes a converted image.
type imageFile struct{ *os.File }

func (f imageFile) Head(head []byte) error {
	_, err := f.WriteAt(head, 0)
	return err
}

// overlay is a copy of a server that is off. What it writes leaves the original unchanged.
func overlay(t *testing.T, original metal.Guest) metal.Guest {
	t.Helper()
	return overlayIn(t, t.TempDir(), original)
}

func overlayIn(t *testing.T, dir string, original metal.Guest) metal.Guest {
	t.Helper()
	server := metal.Guest{UUID: original.UUID, Variables: filepath.Join(dir, "variables.fd")}
	outputOf(t, "cp", original.Variables, server.Variables)
	for i, disk := range original.Disks {
		server.Disks = append(server.Disks, filepath.Join(dir, fmt.Sprintf("%d.qcow2", i)))
		outputOf(t, "qemu-img", "create", "-f", "qcow2", "-F", "qcow2", "-b", disk, server.Disks[i])
	}
	return server
}

func resizeDisk(t *testing.T, disk string, size estate.Size) {
	t.Helper()
	outputOf(t, "qemu-img", "resize", disk, fmt.Sprint(uint64(size)))
}

func outputOf(t *testing.T, program string, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), program, args...)
	cmd.Stderr = t.Output()
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v", program, err)
	}
	return strings.TrimSpace(string(out))
}

func fatalIf(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
