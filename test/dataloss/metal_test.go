//go:build soak

package dataloss

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"bastide/test/dataloss/script"
)

// Each history has an estate of its own, so a saved one plays alone.
func TestSearchOnMetal(t *testing.T) {
	counts := map[string]int{}
	search(t, "on metal", 1, counts, func(seed uint64) (v verdict) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			v = playOnMetal(t, script.WithLocalVolume(seed), counts)
			t.Log("\n" + v.log)
		})
		return v
	})
}

func TestScriptsOnMetal(t *testing.T) {
	pattern := *scripts
	if strings.HasPrefix(pattern, "testdata/scripts/") {
		pattern = "testdata/metal/*.txt"
	}
	files, err := filepath.Glob(pattern)
	if len(files) == 0 {
		t.Fatalf("no file matches %s: %v", pattern, err)
	}
	for _, file := range files {
		t.Run(strings.TrimSuffix(filepath.Base(file), ".txt"), func(t *testing.T) {
			counts := map[string]int{}
			v := playOnMetal(t, readScript(t, file), counts)
			t.Log("\n" + v.log)
			must(t, v.err)
			if counts["(impossible at their moment)"] > 0 {
				t.Error("a step has done nothing")
			}
		})
	}
}

func playOnMetal(t *testing.T, h script.History, counts map[string]int) verdict {
	const public = "network: {mode: public, cidr: null}\naddons: {storage: null}\ntalos: {version: v1.14.9}\n"
	w, p := openRegion(t, withoutBackups+localPools(2, true, true)+public)
	raise(t, w, p.Env)
	w.openDoor(t)
	return playLocal(t.Context(), &LocalPlayer{World: w, Disks: partitions{w}, Env: p.Env, Counts: counts}, h)
}

// partitions are those of the local volumes, as the region's folder has them. Scaleway's API shows no disk of Elastic Metal.
type partitions struct{ *onCluster }

// all returns each as its disk, whose name begins with the server's ID, and its UUID.
func (d partitions) all() (found []string) {
	tables, _ := filepath.Glob(filepath.Join(d.play.Stage.Region, "volumes", "*", "user-volumes.json")) // the pattern is valid
	for _, table := range tables {
		disk := filepath.Dir(table)
		uuid, _ := os.ReadFile(filepath.Join(disk, "u-bastide-data.uuid")) // the region of an older binary has none
		found = append(found, filepath.Base(disk)+"/"+string(uuid))
	}
	return found
}

func (d partitions) Under(ctx context.Context, node string) string {
	id := serverOf(ctx, d, metalServers, node).ID
	for _, partition := range d.all() {
		if id != "" && strings.HasPrefix(partition, id) {
			return partition
		}
	}
	return ""
}

func (d partitions) Exists(_ context.Context, disk string) bool {
	return slices.Contains(d.all(), disk)
}
