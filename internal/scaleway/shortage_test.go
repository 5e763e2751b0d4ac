package scaleway_test

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"
	"time"

	"bastide/internal/outcome"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
	"bastide/internal/scaleway/api"
)

const resized = "server/staging-system-1"

func (w *world) upWaiting(ctx context.Context, wait time.Duration) error {
	w.Helper()
	c := w.cloud()
	c.StockWait = wait
	return w.up(ctx, c)
}

func (w *world) wantType(step, kind string) {
	w.Helper()
	if has := w.find(step).Spec.(blueprint.Server).Type; has != kind {
		w.Errorf("%s is a %s, want %s", step, has, kind)
	}
}

func TestARunGetsThroughAShortage(t *testing.T) {
	t.Parallel()
	for name, shortage := range map[string]string{
		"creations":     "{creations: 6}",
		"starts":        "{starts: 6}",
		"silent starts": "{starts: 20, silent: true}",
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, privateEstate(1))
			w.loadScript("instance: {shortage: " + shortage + "}")
			w.did(w.upWaiting(t.Context(), time.Hour))
			w.wantConverged()
			bought := 0
			for _, r := range w.region.Requests(0) {
				if r.Method == http.MethodPost && strings.HasSuffix(r.Path, "/servers") && len(r.Effects) > 0 {
					bought++
				}
			}
			if bought != len(w.estate.Nodes()) {
				t.Errorf("%d servers were bought for %d nodes", bought, len(w.estate.Nodes()))
			}
		})
	}
}

func TestAResizedServerThatCannotStartGetsItsOldType(t *testing.T) {
	t.Parallel()
	for name, script := range map[string]string{
		"refused": "instance: {shortage: {type: PRO2-XS, starts: 1000}}",
		"silent":  "instance: {shortage: {type: PRO2-XS, starts: 1000, silent: true}}",
		"quota": `http: [{method: POST, path: /instance/**/action, nth: 2, status: 403,
  body: {type: quotas_exceeded, details: [{resource: cp_servers_type_PRO2_XS}]}}]`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newWorld(t, privateEstate(2))
			w.mustUp()
			old := w.estate.Pools[0].Type
			w.estate.Pools[0].Type = "PRO2-XS"
			w.loadScript(script)
			err := w.upWaiting(t.Context(), 100*time.Millisecond)
			wantError(t, err, outcome.Failed, "PRO2-XS in fr-par-1", "it runs again as a "+old)
			if !errors.Is(err, scaleway.ErrOldType) {
				t.Errorf("the cause is missing: %v", err)
			}
			w.estate.Pools[0].Type = old
			w.wantConverged() // so both workers run, in their groups
		})
	}
}

func TestAServerWhoseOldTypeIsSoldOutTooStartsWithAThird(t *testing.T) {
	t.Parallel()
	w := newWorld(t, privateEstate(1))
	w.mustUp()
	w.estate.Pools[0].Type = "PRO2-XS"
	w.loadScript("instance: {shortage: {starts: 1000}}")
	err := w.upWaiting(t.Context(), 0)
	wantError(t, err, outcome.Failed, "it is off", "another type")
	if errors.Is(err, scaleway.ErrOldType) {
		t.Errorf("it does not run: %v", err)
	}

	w.loadScript("instance: {shortage: {type: PRO2-XS, starts: 1000}}")
	w.estate.Pools[0].Type = "PRO2-XXS"
	w.mustUp()
	w.wantConverged()
}

func TestAnInterruptionEndsTheWaitForStock(t *testing.T) {
	t.Parallel()
	w := newWorld(t, privateEstate(1))
	w.mustUp()
	w.estate.Pools[0].Type = "PRO2-XS"
	w.loadScript("instance: {shortage: {starts: 1000}}")
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	ctx = api.Telling(ctx, func(text string) {
		if strings.Contains(text, "stock of PRO2-XS in fr-par-1") {
			cancel()
		}
	})
	wantError(t, w.upWaiting(ctx, time.Hour), outcome.Interrupted)

	w.loadScript("instance: {shortage: {starts: 2}}")
	w.did(w.upWaiting(t.Context(), time.Hour))
	w.wantConverged()
	w.wantType(resized, "PRO2-XS")
}
