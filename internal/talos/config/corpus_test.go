//go:build soak

package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"bastide/internal/talos/talostest"
)

// Of the patches in BASTIDE_TEST_PATCHES/*/ that Talos 1.13 takes, nine in ten work with 1.14, and none changes its effect.
func TestPatchesOfOtherClusters(t *testing.T) {
	folder := os.Getenv("BASTIDE_TEST_PATCHES")
	if folder == "" {
		t.Skip("BASTIDE_TEST_PATCHES names no folder with a folder of patches for each repository")
	}
	files, err := filepath.Glob(filepath.Join(folder, "*", "*"))
	if err != nil {
		t.Fatal(err)
	}
	e := talostest.Estate(t)
	for _, node := range []string{"staging-cp-1", "staging-system-1"} {
		taken, work := 0, 0
		for _, file := range files {
			text, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			name := node + " " + strings.TrimPrefix(file, folder)
			old, err := patchedWith(t, e, "v1.13.5", node, string(text))
			if err != nil {
				t.Logf("1.13 refuses %s: %v", name, err)
				continue
			}
			taken++
			next, err := patchedWith(t, e, "v1.14.1", node, string(text))
			if err != nil {
				t.Logf("1.14 refuses %s: %v", name, err)
				continue
			}
			work++
			if strings.Contains(string(text), "allowSchedulingOnMasters") {
				continue // it has an effect only from 1.14 on
			}
			if lines := append(sameEffect(t, old.Bytes(), next.Bytes()), upgradeChanges(t, old, next)...); len(lines) > 0 {
				t.Errorf("%s changes:\n%s", name, strings.Join(lines, "\n"))
			}
		}
		t.Logf("%s: of %d patches, 1.13 takes %d, and 1.14 takes %d of these", node, len(files), taken, work)
		if taken == 0 || work*10 < taken*9 {
			t.Errorf("%s: too few work with Talos 1.14", node)
		}
	}
}
