//go:build linux && soak

package talos

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/talos/config"
	"bastide/internal/talos/reach"
	"bastide/internal/talos/talostest"
)

const olderTalos, newerTalos = "v1.13.5", "v1.14.1"

func mirrorOf(e *estate.Estate) netip.AddrPort { return netip.AddrPortFrom(e.DoorAddress(), 5000) }

// withMirror lets the node pull its installer from the test.
func withMirror(t *testing.T, e *estate.Estate) *estate.Estate {
	const patch = `apiVersion: v1alpha1
kind: RegistryMirrorConfig
name: factory.talos.dev
endpoints: [{url: "http://%s"}]
skipFallback: true
`
	e.Talos.Patches.All = append(e.Talos.Patches.All, talostest.Write(t, e, "mirror.yaml", fmt.Sprintf(patch, mirrorOf(e))))
	return e
}

// wanting is the same server after the user has written another version into the file.
func (c configuredGuest) wanting(version string) configuredGuest {
	c.guestLab = new(*c.guestLab)
	c.estate = new(*c.estate)
	c.estate.Talos.Version = version
	return c
}

func (c configuredGuest) upgraded(t *testing.T) configuredGuest {
	return c.wanting(newerTalos).then(t, "upgrade", func(g *guest) {
		g.upgrade()
		g.hasData(c.data)
		g.shutDown()
	})
}

// upgrade makes the calls of upgrade.run. It leaves out the drain and the waits for etcd and Kubernetes.
func (g *guest) upgrade() {
	u := g.pullInstaller()
	g.call("the installer has ended", func(s *reach.Session) error {
		fatalIf(g.t, u.install(g.ctx, s))
		return nil
	})
	g.restart("it takes the reboot", func(s *reach.Session) error { return reboot(g.ctx, s, g.node.Name, g.say) })
	g.hasNoWarning(g.runs(newerTalos))
	g.await("bastide sees the new system", func() error {
		if why := u.booted(g.ctx); why != "" || !u.isNew {
			return errors.New(why + u.old)
		}
		return nil
	})
}

func (g *guest) pullInstaller() *upgrade {
	image, err := config.InstallerFor(g.estate, g.node, newerTalos)
	fatalIf(g.t, err)
	stop, err := g.network.ServeImage(mirrorOf(g.estate), image, filepath.Join(g.system(g.t, newerTalos), "installer.tar"))
	fatalIf(g.t, err)
	defer stop()
	u := &upgrade{c: g.cluster, node: g.node, image: image, api: annotatedNode(g.t), say: g.say}
	g.call("bastide finds it outdated", func(s *reach.Session) error {
		outdated, err := u.look(g.ctx, s)
		if err == nil && !outdated {
			g.t.Fatalf("bastide would not upgrade %+v", u.runs)
		}
		return err
	})
	g.call("it has the installer", func(s *reach.Session) error { return u.pull(g.ctx, s) })
	g.call("its configuration names a disk", func(s *reach.Session) error { return u.nameDisk(g.ctx, s) })
	return u
}

// annotatedNode stands in for Kubernetes. Its node is the last patch that it got.
func annotatedNode(t *testing.T) *kube.Client {
	var node atomic.Value
	node.Store([]byte("{}"))
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if patch, err := io.ReadAll(r.Body); err == nil && r.Method == http.MethodPatch {
			node.Store(patch)
		}
		w.Header().Set("Content-Type", "application/json")
		_, _ = w.Write(node.Load().([]byte))
	}))
	t.Cleanup(server.Close)
	api, err := kube.New(server.URL, server.Client().Transport, time.Minute)
	fatalIf(t, err)
	return api
}

// runs fails unless the node runs this version, and META names both systems.
func (g *guest) runs(version string) (have runs) {
	g.t.Helper()
	g.call("bastide reads its systems", func(s *reach.Session) (err error) {
		have, err = readRuns(g.ctx, s)
		return err
	})
	noted := have.system().is(have.entries.Old) || have.system().is(have.entries.New)
	if !noted || have.talos != version || have.entries.Old.Talos != olderTalos || have.entries.New.Talos != newerTalos {
		g.t.Fatalf("it has to run %s, and runs %+v with the note %+v", version, have.system(), have.entries)
	}
	return have
}

// warnings are what status says about the node's choice of system.
func (g *guest) warnings(have runs) []string {
	return undoneChoices(g.cluster, Seen{sights: []sight{{node: g.node, runs: have}}})
}

func (g *guest) hasNoWarning(have runs) {
	g.t.Helper()
	if lines := g.warnings(have); len(lines) > 0 {
		g.t.Errorf("the node runs the chosen system, and bastide says %q", lines)
	}
}
