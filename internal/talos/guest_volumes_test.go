//go:build linux && soak

package talos

import (
	"errors"
	"path/filepath"
	"testing"

	"github.com/siderolabs/talos/pkg/machinery/constants"

	"bastide/internal/talos/reach"
)

func (c configuredGuest) reset(t *testing.T) {
	g := c.powerOn(t, overlay(t, c.server))
	g.reset()
	g.configure()
}

// reset deletes what node reset and restore delete, and checks that the rest stays.
func (g *guest) reset() {
	g.t.Helper()
	before := g.data()
	g.restart("it takes the reset", func(s *reach.Session) error {
		labels, err := g.cluster.wipeable(g.ctx, s, g.node)
		if err != nil {
			return err
		}
		return wipe(g.ctx, s, labels)
	})
	if after := g.data(); after.State != before.State || after.Ephemeral == before.Ephemeral || after.FirstLog == before.FirstLog {
		g.t.Errorf("STATE has to stay, and EPHEMERAL has to be new: the disk has %+v, and had %+v", after, before)
	}
	disk := filepath.Base(g.encrypted(constants.EphemeralPartitionLabel).ParentLocation)
	if (disk == "vdb") != (g.node.Ephemeral != nil) {
		g.t.Errorf("EPHEMERAL is on %s", disk)
	}
}

// The plan says that EPHEMERAL takes the new space of its volume at the next boot.
func (c configuredGuest) grown(t *testing.T) {
	const size = 60e9
	server := overlay(t, c.server)
	resizeDisk(t, server.Disks[len(server.Disks)-1], size)
	g := c.powerOn(t, server)
	g.hasData(c.data)
	seen := sight{node: g.node}
	g.call("bastide reads the node", func(s *reach.Session) (err error) {
		seen.runs, err = readRuns(g.ctx, s)
		if err == nil {
			seen.texts, err = s.Configurations(g.ctx)
		}
		return err
	})
	if seen.unused(size) || !seen.unused(size+ofSystemDisk) {
		t.Errorf("bastide misjudges the unused space: EPHEMERAL has %d of %.0f bytes", seen.runs.ephemeral, size)
	}
	if got := g.fileSystemSize(constants.EphemeralMountPoint); got < size-ofSystemDisk {
		t.Errorf("the file system has %d of %.0f bytes", got, size)
	}
}

func (g *guest) fileSystemSize(place string) (size uint64) {
	g.t.Helper()
	g.call(place+" is mounted", func(s *reach.Session) error {
		mounts, err := reach.Ask(g.ctx, s, s.Machine.Mounts)
		if err != nil {
			return err
		}
		for _, mount := range mounts.GetMessages()[0].GetStats() {
			if mount.GetMountedOn() == place {
				size = mount.GetSize()
				return nil
			}
		}
		return errors.New("it is not")
	})
	return size
}
