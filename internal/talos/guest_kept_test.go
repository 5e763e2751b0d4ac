//go:build linux && soak

package talos

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"
	"time"

	"go.yaml.in/yaml/v4"

	"bastide/internal/sim/metal"
	"bastide/internal/vault"
)

// keptVariable names a folder that keeps the disks between runs, so that a scenario need not repeat earlier ones.
const keptVariable = "BASTIDE_TEST_DISKS"

func labFolder(t *testing.T) string {
	t.Helper()
	if os.Getenv(keptVariable) == "" {
		return t.TempDir()
	}
	dir, err := filepath.Abs(filepath.Join(os.Getenv(keptVariable), t.Name()))
	fatalIf(t, err)
	fatalIf(t, os.MkdirAll(dir, 0o700))
	return dir
}

// keptBundle has the secrets of the kept disks.
func (l *guestLab) keptBundle(t *testing.T) *vault.Bundle {
	t.Helper()
	file := filepath.Join(l.dir, "secrets.yaml")
	if text, err := os.ReadFile(file); err == nil {
		bundle, err := vault.Parse(text, time.Now())
		fatalIf(t, err)
		return bundle
	}
	bundle, err := vault.Generate(l.estate.Talos.Version, time.Now())
	fatalIf(t, err)
	text, err := yaml.Dump(bundle.Machine(), yaml.WithV3Defaults())
	fatalIf(t, err)
	fatalIf(t, os.WriteFile(file, text, 0o600))
	return bundle
}

// keptServer is a server that is off.
type keptServer struct {
	Server metal.Guest
	Data   diskData
}

// once plays a stage in a folder of its own, unless it has passed before.
func (l *guestLab) once(t *testing.T, stage string, play func(dir string) keptServer) configuredGuest {
	t.Helper()
	dir := filepath.Join(l.dir, stage)
	file := filepath.Join(dir, "passed.json")
	var kept keptServer
	if text, err := os.ReadFile(file); err == nil {
		t.Logf("%s is not played again: its disks are in %s", stage, dir)
		fatalIf(t, json.Unmarshal(text, &kept))
		return configuredGuest{l, kept.Server, kept.Data}
	}
	fatalIf(t, os.MkdirAll(dir, 0o700))
	kept = play(dir)
	if t.Failed() {
		t.FailNow()
	}
	text, err := json.Marshal(kept)
	fatalIf(t, err)
	fatalIf(t, os.WriteFile(file, text, 0o600))
	return configuredGuest{l, kept.Server, kept.Data}
}

// then is the server after one more stage, which has to leave it off.
func (c configuredGuest) then(t *testing.T, stage string, play func(*guest)) configuredGuest {
	t.Helper()
	return c.once(t, stage, func(dir string) keptServer {
		server := overlayIn(t, dir, c.server)
		g := c.powerOn(t, server)
		g.hasData(c.data)
		play(g)
		return keptServer{server, c.data}
	})
}
