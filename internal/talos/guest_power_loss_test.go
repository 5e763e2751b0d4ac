//go:build linux && soak

package talos

import (
	"os"
	"path/filepath"
	"testing"
	"time"
)

// A node that loses power while the installer writes boots its old system, and the next upgrade works.
func (c configuredGuest) powerLoss(t *testing.T) {
	c = c.wanting(newerTalos).then(t, "power-loss", (*guest).installHalf)
	g := c.powerOn(t, overlay(t, c.server))
	g.hasData(c.data)
	g.runs(olderTalos)
	g.upgrade()
	g.hasData(c.data)
}

// installHalf cuts the power when the disk has taken about half of the new system.
func (g *guest) installHalf() {
	u := g.pullInstaller()
	half := fileSize(g.t, filepath.Join(g.system(g.t, newerTalos), "installer.tar")) * 2 / 5 // a fifth is the installer
	before := fileSize(g.t, g.server.Disks[0])
	s, err := g.cluster.Reach.Open(g.node)
	fatalIf(g.t, err)
	defer s.Close()
	ended := make(chan error, 1)
	go func() { ended <- u.install(g.ctx, s) }()
	for fileSize(g.t, g.server.Disks[0]) < before+half {
		select {
		case err := <-ended:
			g.t.Fatalf("the installer ended before the power was cut: %v", err)
		case <-time.After(time.Millisecond):
		}
	}
	g.CutPower()
	if err := <-ended; err == nil || u.attempt.Done {
		g.t.Fatalf("bastide takes the installation as complete: %v", err)
	}
	g.t.Logf("the power was cut after %d MB", (fileSize(g.t, g.server.Disks[0])-before)/1e6)
}

func fileSize(t *testing.T, file string) int64 {
	t.Helper()
	info, err := os.Stat(file)
	fatalIf(t, err)
	return info.Size()
}
