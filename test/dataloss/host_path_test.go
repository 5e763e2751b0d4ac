//go:build cluster || soak

package dataloss

import (
	"context"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"bastide/test/dataloss/script"
)

// withoutBackups is a patch of the file that leaves only what a history of local data needs.
const withoutBackups = "services: null\nstore: {replica: null}\n" +
	"backup: {enabled: false, volumes: null, postgres: null, holdAddOns: null, points: null, copies: null}\n"

func playHostPath(t *testing.T, h script.History, counts map[string]int) (v verdict) {
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(time.Date(2027, 1, 7, 9, 0, 0, 0, time.UTC)))
		const repairs = "maintenance: {repair: {rebootAfter: 5m, releaseAfter: 10m, replaceAfter: 30m}}"
		stage, _ := newStage(t, withoutBackups+localPools(2, false, false)+repairs, false)
		w := startInProcess(t, stage)
		w.cluster.FailsOver = true
		w.cluster.RunsPinnedPods = true
		raise(t, w, stage.Env)
		v = playLocal(t.Context(), &LocalPlayer{World: w, Disks: systemDisks{w}, Hosts: w.cluster, Env: stage.Env, Counts: counts}, h)
	})
	return v
}

func raise(t *testing.T, w World, env string) {
	if _, stderr, exit, err := w.Run(t.Context(), []string{"up", env, "--yes"}, script.Fault{}); err != nil || exit != 0 {
		t.Fatalf("the first up has failed: %v\n%s", err, stderr)
	}
}

func playLocal(ctx context.Context, p *LocalPlayer, h script.History) (v verdict) {
	var log strings.Builder
	p.Log = &log
	v.played, v.err = p.Play(ctx, h)
	v.log = strings.ReplaceAll(log.String(), filepath.Dir(p.Env)+"/", "")
	return v
}

// systemDisks are the volumes that Instances boot from, which have their hostPaths.
type systemDisks struct{ World }

func (d systemDisks) Under(ctx context.Context, node string) string {
	return serverOf(ctx, d, servers, node).Volumes["0"].ID
}

func (d systemDisks) Exists(ctx context.Context, disk string) bool {
	status, _ := d.Region(ctx, http.MethodGet, "/block/v1/zones/fr-par-1/volumes/"+disk, "")
	return status != http.StatusNotFound
}
