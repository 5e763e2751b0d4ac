package backup

import (
	"os"
	"path/filepath"
	"slices"
	"time"

	"bastide/internal/session"
)

// The names of the file that destroy writes, as layouts of the package time. An ordinary environment can be used both
// with a simulated region and with Scaleway, and its secrets open the snapshots of both.
const (
	lastFileLayout          = "last-snapshot-20060102T150405Z.snap.zst.age"
	simulatedLastFileLayout = "last-snapshot-20060102T150405Z.simulated.snap.zst.age"
)

// LastFile is the path of destroy's snapshot in an environment.
func LastFile(s *session.Session, taken time.Time) string {
	layout := lastFileLayout
	if s.SimulatesOwnFolder() {
		layout = simulatedLastFileLayout
	}
	return filepath.Join(s.Estate.Dir, taken.UTC().Format(layout))
}

// LastFileAfter finds the newest file that destroy wrote into an environment after a time; empty if there is none.
// It goes by the names, because copying a file changes its date. It finds a simulated cluster's file only for another
// simulated one.
func LastFileAfter(dir string, after time.Time, simulated bool) string {
	entries, _ := os.ReadDir(dir) // a folder that cannot be listed must not stop a restore
	for _, entry := range slices.Backward(entries) {
		taken, err := time.Parse(lastFileLayout, entry.Name())
		if err != nil && simulated {
			taken, err = time.Parse(simulatedLastFileLayout, entry.Name())
		}
		if err == nil && taken.After(after) {
			return filepath.Join(dir, entry.Name())
		}
	}
	return ""
}
