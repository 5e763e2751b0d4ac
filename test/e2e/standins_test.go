//go:build soak

package e2e

import (
	"path/filepath"
	"strings"
	"testing"

	"bastide/internal/estate/iam"
)

// The region's own key shows that an estate is simulated. With any other key it counts as real.
func TestOnlyTheDrillOfASimulatedEstateUsesStandIns(t *testing.T) {
	t.Parallel()
	p, e := performWith(t, changed(t, "testdata/estates/one", func(text []byte) []byte {
		return append(text, "  cilium: {enabled: true, version: 1.20.99}\n"...)
	}), "simulated")
	play(t, p, 0, "up", p.Stage.Env, "--yes")
	play(t, p, 0, "etcd", "snapshot", p.Stage.Env)
	drill := []string{"rehearse", p.Stage.Env, "--restore-drill", "--offline", "--speed", "20", "--dir", filepath.Join(t.TempDir(), "drill")}
	if out := play(t, p, 0, drill...); !strings.Contains(out, "old, with a simplified stand-in for cilium") {
		t.Errorf("the drill names no stand-in:\n%s", out)
	}

	key, err := p.NewKey(t.Context(), iam.Needed(e)[0])
	succeeds(t, err)
	p.Further = []string{"SCW_ACCESS_KEY=" + key.AccessKey, "SCW_SECRET_KEY=" + *key.SecretKey}
	if out := play(t, p, 3, drill...); !strings.Contains(out, "the chart cilium 1.20.99 is not downloaded yet") {
		t.Errorf("the drill does not ask for the real chart:\n%s", out)
	}
}
