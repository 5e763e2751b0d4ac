package backup

import (
	"os"
	"path/filepath"
	"slices"
	"time"
)

// lastFileLayout is the name of the file that destroy writes, as a layout of the package time.
const lastFileLayout = "last-snapshot-20060102T150405Z.snap.zst.age"

// LastFile is the path of destroy's snapshot in an environment.
func LastFile(dir string, taken time.Time) string {
	return filepath.Join(dir, taken.UTC().Format(lastFileLayout))
}

// LastFileAfter finds the newest file that destroy wrote into an environment after a time; empty if there is none.
// It goes by the names, because copying a file changes its date.
func LastFileAfter(dir string, after time.Time) string {
	entries, _ := os.ReadDir(dir) // a folder that cannot be listed must not stop a restore
	for _, entry := range slices.Backward(entries) {
		if taken, err := time.Parse(lastFileLayout, entry.Name()); err == nil && taken.After(after) {
			return filepath.Join(dir, entry.Name())
		}
	}
	return ""
}
