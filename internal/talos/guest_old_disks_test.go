//go:build linux && soak

package talos

import (
	"crypto/ed25519"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"

	"github.com/siderolabs/talos/pkg/machinery/constants"
	"golang.org/x/crypto/ssh"

	gpt "bastide/internal/image/disk"
	"bastide/internal/image/rescue"
	"bastide/internal/sim/baremetal"
	"bastide/internal/sim/hardware"
	"bastide/internal/sim/metal"
	"bastide/internal/talos/reach"
)

// oldDisks gives the disks to a server with another UUID and new EFI variables.
func (c configuredGuest) oldDisks(t *testing.T) {
	server := overlay(t, metal.Guest{UUID: secondServer, Disks: c.server.Disks, Variables: metal.NewVariables})
	g := c.powerOn(t, server)
	g.awaitConsole(`(?s)(STATE[^\n]*key rejected.*){2}`)
	if state := g.stateFrom(c.estate.DoorAddress()); state != reach.Refusing && state != reach.Unreachable {
		t.Errorf("a node that cannot open its disk is %s", state)
	}
	g.CutPower()

	writeOldUUID(t, server.Disks[0], c.server.UUID)
	g = c.powerOn(t, server)
	g.hasData(c.data)
	g.reset() // META has to outlive it, or STATE would stay closed
	g.call("bastide accepts the old UUID", func(s *reach.Session) error {
		wait, err := (&machineStep{c: g.cluster, node: g.node}).keyStays(g.ctx, s)
		fatalIf(t, err)
		if wait != "" {
			return errors.New(wait)
		}
		return nil
	})
}

// writeOldUUID lets bastide change the real META through a simulated rescue system.
func writeOldUUID(t *testing.T, disk, id string) {
	t.Helper()
	_, private, err := ed25519.GenerateKey(nil)
	fatalIf(t, err)
	login, err := ssh.NewSignerFromKey(private)
	fatalIf(t, err)
	place := partitionOf(t, disk, constants.MetaPartitionLabel)
	volume := rescuedVolume{meta: copyOut(t, place), id: id}
	servers := baremetal.New(baremetal.Options{Dir: t.TempDir(), Volumes: volume})
	defer func() { _ = servers.Close() }()
	at := netip.MustParseAddr("127.53.0.2")
	servers.PowerOn(hardware.Metal{
		Machine: hardware.Machine{ServerID: secondServer, PublicIPs: []netip.Addr{at}, BootsRescue: true,
			Volumes: []hardware.Volume{{ID: "system", SizeBytes: 20e9}}},
		Rescue: &hardware.Rescue{User: "root", AuthorizedKeys: []string{string(ssh.MarshalAuthorizedKey(login.PublicKey()))}}})
	t.Setenv(rescue.PortVariable, strconv.Itoa(baremetal.SSHPort()))
	_, err = rescue.Keys{LookupEnv: os.LookupEnv}.Write(t.Context(), at, login, id)
	fatalIf(t, err)
	servers.PowerOff(secondServer)
	outputOf(t, "qemu-img", "convert", "-n", "-f", "raw", volume.meta, "--target-image-opts", place)
}

// rescuedVolume has META in a file, and a stand-in for STATE that opens with a server's ID.
type rescuedVolume struct{ meta, id string }

func (v rescuedVolume) Partitions(hardware.Volume) ([]hardware.Partition, error) {
	content, err := os.ReadFile(v.meta)
	return []hardware.Partition{{Label: "META", SizeBytes: int64(len(content)), Content: content},
		{Label: "STATE", SizeBytes: 100 << 20, Format: "crypto_LUKS", Passphrases: []string{v.id + "STATE"}}}, err
}

func (v rescuedVolume) WritePartition(_ hardware.Volume, _ string, content []byte) error {
	return os.WriteFile(v.meta, content, 0o600)
}

// partitionOf names a partition of a qcow2 file for qemu-img.
func partitionOf(t *testing.T, disk, label string) string {
	t.Helper()
	const part = "driver=raw,offset=%d,size=%d,file.driver=qcow2,file.file.filename=%s"
	start, err := os.ReadFile(copyOut(t, fmt.Sprintf(part, 0, 1<<20, disk)))
	fatalIf(t, err)
	table, err := gpt.Parse(start)
	fatalIf(t, err)
	i := slices.Index(table.Labels(), label)
	if i < 0 {
		t.Fatalf("the disk has no %s, only %v", label, table.Labels())
	}
	return fmt.Sprintf(part, table.Partitions[i].Offset, table.Partitions[i].Size, disk)
}

func copyOut(t *testing.T, place string) (file string) {
	t.Helper()
	file = filepath.Join(t.TempDir(), "part.raw")
	outputOf(t, "qemu-img", "convert", "--image-opts", place, "-O", "raw", file)
	return file
}

func (rescuedVolume) UserVolumes(string) (map[string]int64, error) { return map[string]int64{}, nil }
