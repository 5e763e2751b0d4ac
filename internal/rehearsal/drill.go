package rehearsal

import (
	"errors"
	"os"
	"path/filepath"
	"time"

	"bastide/internal/vault"
)

// Reads makes the rehearsed cluster able to read the data of another one. It gets no other secret of it.
func (s *Stage) Reads(other *vault.Bundle, talosVersion string, now time.Time) error {
	twin, err := other.Twin(talosVersion, now)
	if err != nil {
		return err
	}
	if err := os.RemoveAll(s.bundle.Path); err != nil {
		return err
	}
	return errors.Join(s.bundle.Keep(twin), os.WriteFile(filepath.Join(s.Dir, drillMarker), nil, 0o600))
}

// drillMarker marks a rehearsal that has the data of a real cluster.
const drillMarker = ".bastide-drill"

// Drilled says whether the folder of a region is that of a restore drill.
func Drilled(region string) bool {
	_, err := os.Stat(filepath.Join(region, "..", drillMarker))
	return err == nil
}

// Forget deletes what may hold the user's data, and keeps the logs.
func (s *Stage) Forget() error { return errors.Join(os.RemoveAll(s.Region), os.Remove(s.bundle.Path)) }
