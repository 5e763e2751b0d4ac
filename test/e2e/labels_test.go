//go:build cluster || soak

package e2e

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"bastide/internal/sim/program"
)

// notReadyTaint is set by Kubernetes, which removes it only some seconds after a node has become ready.
var notReadyTaint = regexp.MustCompile(` node\.kubernetes\.io/not-ready=:\w+`)

// A pool's labels and taints reach its workers: new ones, running ones, and one whose up
// was killed between its configuration and its Kubernetes node. Those of other programs
// stay.
func TestLabelsAndTaintsOfAPool(t *testing.T) {
	t.Parallel()
	kubectl := program.Need(t, "kubectl")
	p, _ := performOn(t, "testdata/estates/worker")
	file := filepath.Join(p.Stage.Env, "estate.yaml")
	plain, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	asked := func(pool string) {
		t.Helper()
		text := strings.Replace(string(plain), "{name: pool,", "{name: pool, "+pool, 1)
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	node := func(args ...string) string {
		return play(t, p, 0, append([]string{"door", p.Stage.Env, "--", kubectl}, args...)...)
	}
	has := func(want string) {
		t.Helper()
		const form = `{.metadata.labels.tier} {.metadata.labels.theirs}{range .spec.taints[*]} {.key}={.value}:{.effect}{end}.`
		got := notReadyTaint.ReplaceAllString(node("get", "node", "scene-pool-1", "-o", "jsonpath="+form), "")
		if !strings.HasSuffix(got, want+".") {
			t.Fatalf("the worker has %q, want %q", got, want)
		}
		play(t, p, 0, "plan", p.Stage.Env, "--exit-code")
	}

	asked("labels: {tier: back}, taints: [{key: dedicated, value: db, effect: NoSchedule}],")
	play(t, p, 0, "up", p.Stage.Env, "--yes")
	has("back  dedicated=db:NoSchedule")

	node("label", "node", "scene-pool-1", "theirs=yes")
	node("taint", "node", "scene-pool-1", "theirs=yes:PreferNoSchedule")
	asked("labels: {tier: front}, taints: [{key: dedicated, value: web, effect: NoExecute}],")
	if !strike(t, p, kill{1, "after", "~/ApplyConfiguration$"}, "up", p.Stage.Env, "--yes").killed {
		t.Fatal("no node's configuration was changed")
	}
	if said := play(t, p, 2, "plan", p.Stage.Env, "--exit-code"); !strings.Contains(said, "+ taint dedicated=web:NoExecute on scene-pool-1") {
		t.Fatalf("the plan does not name the taint:\n%s", said)
	}
	play(t, p, 0, "up", p.Stage.Env, "--yes")
	has("front yes theirs=yes:PreferNoSchedule dedicated=web:NoExecute")

	asked("")
	play(t, p, 0, "up", p.Stage.Env, "--yes")
	has(" yes theirs=yes:PreferNoSchedule")
}
