//go:build soak

package e2e

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/estate"
	"bastide/internal/rehearsal"
	"bastide/internal/sim/metal"
	"bastide/internal/sim/program"
	"bastide/internal/tier"
)

// needRealNodes skips a test if this machine cannot run real Talos nodes.
func needRealNodes(t testing.TB) {
	t.Helper()
	if err := metal.Able(); err != nil {
		t.Skipf("this machine cannot run real Talos nodes: %v", err)
	}
	for _, name := range append(metal.Programs("v1.13.5"), "kubectl") {
		program.Need(t, name)
	}
}

// real is an estate of real nodes.
type real struct {
	*rehearsal.Play
	t     testing.TB
	nodes int
}

// trials happen to it in random order. Afterwards everything works again. CI runs one of
// them, but not the first, which takes longest.
var trials = []struct {
	name string
	play func(*real)
}{
	{"a change that reboots", func(r *real) { r.change("quota: 2GiB", "quota: 4GiB", []string{"life-cp-1", "life-cp-2", "life-cp-3"}) }},
	{"a change without a reboot", func(r *real) { r.change("maxPods: 100", "maxPods: 90", nil) }},
	{"a wrong setting of the kubelet costs one node", (*real).wrongSetting},
	{"life-cp-1 loses its power", func(r *real) { r.powerLoss("life-cp-1") }},
	{"life-cp-2 loses its power", func(r *real) { r.powerLoss("life-cp-2") }},
	{"life-cp-3 loses its power", func(r *real) { r.powerLoss("life-cp-3") }},
	{"life-worker-1 loses its power", func(r *real) { r.powerLoss("life-worker-1") }},
	{"life-worker-1 is replaced", func(r *real) { r.bastide(0, "node", "replace", r.Stage.Env, "life-worker-1", "--yes") }},
	{"life-cp-2 is replaced", func(r *real) { r.bastide(0, "node", "replace", r.Stage.Env, "life-cp-2", "--yes") }},
}

func TestLifeOnRealNodes(t *testing.T) {
	needRealNodes(t)
	p, e := performWith(t, "testdata/life", "real")
	r := &real{p, t, 4}
	r.bastide(0, "up", p.Stage.Env, "--yes")
	r.bastide(0, "plan", p.Stage.Env, "--exit-code")
	r.kubectl("create", "deployment", "web", "--image=registry.k8s.io/pause:3.10.1")
	r.kubectl("rollout", "status", "deployment/web", "--timeout=10m")
	r.kubectl("exec", "deployment/web", "--", "sleep", "0")
	for _, i := range tier.Rand(t).Perm(len(trials)) {
		t.Log(trials[i].name)
		trials[i].play(r)
		r.bastide(0, "plan", p.Stage.Env, "--exit-code")
		r.bastide(0, "status", p.Stage.Env)
	}
	r.bastide(0, wipe(p, e)...)
	if left, err := p.Owned(t.Context()); err != nil || len(left) > 0 {
		t.Errorf("left over: %v (%v)", left, err)
	}
}

// bastide runs a command, which must end with an exit code, and says how long it took.
func (r *real) bastide(code int, args ...string) string {
	r.t.Helper()
	began := time.Now()
	out := play(r.t, r.Play, code, args...)
	r.t.Logf("bastide %s: %s", args[0], time.Since(began).Round(time.Second))
	return out
}

// edit rewrites the file.
func (r *real) edit(old, new string) {
	r.t.Helper()
	file := filepath.Join(r.Stage.Env, estate.FileName)
	text, err := os.ReadFile(file)
	if err != nil || !strings.Contains(string(text), old) {
		r.t.Fatalf("%s has no %q (%v)", file, old, err)
	}
	if err := os.WriteFile(file, []byte(strings.Replace(string(text), old, new, 1)), 0o600); err != nil {
		r.t.Fatal(err)
	}
}

// change applies another value, and fails unless exactly the given nodes reboot.
func (r *real) change(old, new string, reboot []string) {
	r.t.Helper()
	before := r.boots()
	r.edit(old, new)
	r.bastide(0, "up", r.Stage.Env, "--yes")
	after := r.boots()
	var booted []string
	for _, node := range slices.Sorted(maps.Keys(after)) {
		if after[node] != before[node] {
			booted = append(booted, node)
		}
	}
	if !slices.Equal(booted, reboot) {
		r.t.Errorf("%s: %v booted, want %v", new, booted, reboot)
	}
}

func (r *real) kubectl(args ...string) string {
	r.t.Helper()
	return play(r.t, r.Play, 0, append([]string{"door", r.Stage.Env, "--", program.Need(r.t, "kubectl")}, args...)...)
}

// boots are the identities of the nodes' boots, as Kubernetes knows them.
func (r *real) boots() map[string]string {
	r.t.Helper()
	out := map[string]string{}
	text := r.kubectl("get", "nodes", "-o", `jsonpath={range .items[*]}{.metadata.name}={.status.nodeInfo.bootID}{"\n"}{end}`)
	for line := range strings.Lines(text) {
		if node, id, ok := strings.Cut(strings.TrimSpace(line), "="); ok {
			out[node] = id
		}
	}
	if len(out) != r.nodes {
		r.t.Fatalf("Kubernetes knows the boots %v, want those of %d nodes", out, r.nodes)
	}
	return out
}

// wrongSetting sets a value that the kubelet refuses. One node gets it, and the corrected
// file repairs that node.
func (r *real) wrongSetting() {
	r.t.Helper()
	const wrong = "imageGCHighThresholdPercent: 101"
	r.edit("extraConfig: {", "extraConfig: {"+wrong+", ")
	if said := r.bastide(1, "up", r.Stage.Env, "--yes"); !strings.Contains(said, "imageGCHighThresholdPercent") {
		r.t.Errorf("up does not say what is wrong:\n%s", said)
	}
	files, err := filepath.Glob(filepath.Join(r.Stage.Region, "volumes", "*", "etc-kubernetes", "kubelet.yaml"))
	if err != nil || len(files) != 4 {
		r.t.Fatalf("%d nodes have settings of a kubelet, want 4 (%v)", len(files), err)
	}
	hit := 0
	for _, f := range files {
		if text, err := os.ReadFile(f); err == nil && strings.Contains(string(text), wrong) {
			hit++
		}
	}
	if hit != 1 {
		r.t.Errorf("%d nodes got the wrong setting, want 1", hit)
	}
	r.edit("101", "90")
	r.bastide(0, "up", r.Stage.Env, "--yes")
}

// powerLoss switches a server off and on by Scaleway's API.
func (r *real) powerLoss(name string) {
	r.t.Helper()
	client, err := scw.NewClient(scw.WithAPIURL(r.Access.URL), scw.WithAuth(r.Access.AccessKey, r.Access.SecretKey), scw.WithDefaultProjectID(r.Access.Project), scw.WithDefaultZone(scw.Zone(r.Access.Zone)))
	if err != nil {
		r.t.Fatal(err)
	}
	api, before := instance.NewAPI(client), r.boots()
	list, err := api.ListServers(&instance.ListServersRequest{Name: &name})
	if err != nil || len(list.Servers) != 1 {
		r.t.Fatalf("servers called %s: %+v (%v)", name, list, err)
	}
	pause := 100 * time.Millisecond
	for _, action := range []instance.ServerAction{instance.ServerActionPoweroff, instance.ServerActionPoweron} {
		if err := api.ServerActionAndWait(&instance.ServerActionAndWaitRequest{ServerID: list.Servers[0].ID, Action: action, RetryInterval: &pause}); err != nil {
			r.t.Fatalf("%s of %s: %v", action, name, err)
		}
	}
	r.bastide(0, "up", r.Stage.Env, "--yes")
	for r.boots()[name] == before[name] {
		<-time.After(100 * time.Millisecond) // Kubernetes hears of it a moment later
	}
}
