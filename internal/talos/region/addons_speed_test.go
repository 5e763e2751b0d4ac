//go:build soak

package region

import (
	"bytes"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"bastide/internal/addons"
	"bastide/internal/estate"
	"bastide/internal/estate/cilium"
	"bastide/internal/kube"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/sim/program"
	"bastide/internal/talos/config"
	"bastide/internal/tier"
)

// TestSpeedOfAddOns compares bastide with helm and kubectl. It only measures.
func TestSpeedOfAddOns(t *testing.T) {
	env, template := renderings(t)
	helm := program.Need(t, "helm")
	kubectl := program.Need(t, "kubectl")
	bastide := os.Getenv("BASTIDE")
	compare(t, "render Cilium's chart", "helm template", func(int) {
		execute(t, bastide, "render", "addons", env, "network")
	}, func(int) { execute(t, helm, template...) })

	w := newWorld(t, func(e *estate.Estate) { e.ControlPlane.Count, e.Pools = 1, nil })
	w.powerOn()
	w.up()
	transport, err := w.transport()
	if err != nil {
		t.Fatal(err)
	}
	transport.(*http.Transport).ForceAttemptHTTP2 = true // as bastide does
	to, err := url.Parse(config.AddressesOf(w.graph, w.estate, w.gateway).Endpoint())
	if err != nil {
		t.Fatal(err)
	}
	proxy := httptest.NewServer(&httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(to) }, Transport: transport})
	defer proxy.Close()
	layer := &addons.Layer{Estate: w.estate, Step: func(string, string) {},
		API: func() (*kube.Client, error) {
			return kube.New(proxy.URL, &http.Transport{MaxIdleConnsPerHost: 25}, time.Minute)
		}}
	compare(t, "apply 300 objects", "kubectl apply --server-side", func(round int) {
		name := fmt.Sprintf("ours-%d", round)
		w.estate.Addons.Manifests = []estate.Manifests{{Name: name, Files: []string{filepath.Base(manifest(t, w.estate.Dir, name))}}}
		step := blueprint.Step{ID: blueprint.ID(blueprint.KindAddOn, name), Kind: blueprint.KindAddOn, Name: name}
		if _, err := layer.Apply(t.Context(), plan.Action{Step: step}, plan.Live{}); err != nil {
			t.Fatal(err)
		}
	}, func(round int) {
		execute(t, kubectl, "--server", proxy.URL, "apply", "--server-side", "-f", manifest(t, t.TempDir(), fmt.Sprintf("theirs-%d", round)))
	})
}

// compare prints the medians of both ways.
func compare(t *testing.T, what, other string, ours, theirs func(round int)) {
	t.Helper()
	var took [2][]time.Duration
	for round := range 5 {
		for i, do := range []func(int){ours, theirs} {
			began := time.Now()
			do(round)
			took[i] = append(took[i], time.Since(began))
		}
	}
	slices.Sort(took[0])
	slices.Sort(took[1])
	a, b := took[0][2], took[1][2]
	t.Logf("%s: bastide %s, %s %s, ratio %.2f", what, a.Round(time.Millisecond), other, b.Round(time.Millisecond), a.Seconds()/b.Seconds())
}

func execute(t *testing.T, name string, args ...string) {
	t.Helper()
	if out, err := exec.CommandContext(t.Context(), name, args...).CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", name, err, out)
	}
}

// renderings is an environment with Cilium's chart as the add-on network, and how helm
// renders the same.
func renderings(t *testing.T) (env string, template []string) {
	t.Helper()
	packed, _ := tier.Chart(t, "cilium")
	env = t.TempDir()
	if err := os.CopyFS(env, os.DirFS("../../../examples/private")); err != nil {
		t.Fatal(err)
	}
	e, err := estate.Load(env)
	if err != nil {
		t.Fatal(err)
	}
	values, err := json.Marshal(cilium.Chart(e).Values)
	if err != nil {
		t.Fatal(err)
	}
	archive, err := os.ReadFile(packed)
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(e.File)
	if err != nil {
		t.Fatal(err)
	}
	text, _, _ = bytes.Cut(text, []byte("\naddons:"))
	text = append(text, "\naddons: {defaults: false, charts: [{name: network, namespace: kube-system, path: cilium.tgz, valuesFiles: [values.json]}]}\n"...)
	for name, data := range map[string][]byte{"estate.yaml": text, "cilium.tgz": archive, "values.json": values} {
		if err := os.WriteFile(filepath.Join(env, name), data, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return env, []string{"template", "network", filepath.Join(env, "cilium.tgz"), "--namespace", "kube-system", "--kube-version", e.Kubernetes.Version,
		"--values", filepath.Join(env, "values.json")}
}

// manifest has a Namespace and 300 objects in it.
func manifest(t *testing.T, dir, namespace string) string {
	t.Helper()
	var b strings.Builder
	fmt.Fprintf(&b, "{apiVersion: v1, kind: Namespace, metadata: {name: %s}}\n", namespace)
	for i := range 100 {
		for _, o := range []string{"kind: ConfigMap, data: {color: blue}", "kind: ServiceAccount", "kind: Service, spec: {ports: [{port: 80}]}"} {
			fmt.Fprintf(&b, "---\n{apiVersion: v1, metadata: {name: object-%d, namespace: %s}, %s}\n", i, namespace, o)
		}
	}
	file := filepath.Join(dir, namespace+".yaml")
	if err := os.WriteFile(file, []byte(b.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	return file
}
