// Package lastfile names and finds the etcd snapshots that destroy writes into an environment.
package lastfile

import (
	"os"
	"path/filepath"
	"slices"
	"time"
)

// The names of the files, as layouts of the package time. An ordinary environment can be used both with a simulated
// region and with Scaleway, and its secrets open the snapshots of both.
const (
	layout          = "last-snapshot-20060102T150405Z.snap.zst.age"
	simulatedLayout = "last-snapshot-20060102T150405Z.simulated.snap.zst.age"
)

// Path returns the path of a new snapshot in an environment. With marked, its name says that it is simulated.
func Path(dir string, taken time.Time, marked bool) string {
	if marked {
		return filepath.Join(dir, taken.UTC().Format(simulatedLayout))
	}
	return filepath.Join(dir, taken.UTC().Format(layout))
}

// After finds the newest snapshot that was taken after a time; empty if there is none. It goes by the names, because
// copying a file changes its date. It finds a marked file only for a simulated estate.
func After(dir string, after time.Time, simulated bool) string {
	entries, _ := os.ReadDir(dir) // a folder that cannot be listed must not stop a restore
	for _, entry := range slices.Backward(entries) {
		taken, err := time.Parse(layout, entry.Name())
		if err != nil && simulated {
			taken, err = time.Parse(simulatedLayout, entry.Name())
		}
		if err == nil && taken.After(after) {
			return filepath.Join(dir, entry.Name())
		}
	}
	return ""
}
