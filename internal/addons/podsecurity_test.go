package addons

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"bastide/internal/addons/profile"
	"bastide/internal/estate"
)

// estateOfCharts has a chart for each template, all in one namespace, and a manifest unless that is empty.
func estateOfCharts(t *testing.T, namespace, manifest string, templates ...string) *estate.Estate {
	t.Helper()
	e := &estate.Estate{Name: "test", Dir: t.TempDir(), Kubernetes: estate.Kubernetes{Version: "1.36.3"}}
	write := func(name, text string) {
		file := filepath.Join(e.Dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(file), 0o700), os.WriteFile(file, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	for i, template := range templates {
		name := []string{"app", "other"}[i]
		write(name+"/Chart.yaml", "{apiVersion: v2, name: "+name+", version: 1.0.0}")
		write(name+"/templates/all.yaml", template)
		e.Addons.Charts = append(e.Addons.Charts, estate.Chart{Name: name, Path: name, Namespace: namespace})
	}
	if manifest != "" {
		write("own.yaml", manifest)
		e.Addons.Manifests = []estate.Manifests{{Name: "own", Files: []string{"own.yaml"}}}
	}
	return e
}

func TestPodSecurityIsJudgedOffline(t *testing.T) {
	pod := func(metadata, spec string) string {
		return "{apiVersion: batch/v1, kind: CronJob, metadata: {name: x, " + metadata +
			"}, spec: {schedule: '@daily', jobTemplate: {spec: {template: {spec: {" +
			"containers: [{name: c, image: c}], " + spec + "}}}}}}"
	}
	labelled := func(level string) string {
		return "{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {pod-security.kubernetes.io/enforce: " + level + "}}}"
	}
	host := pod("", "hostPID: true")
	for name, c := range map[string]struct{ template, manifest, field, configuration, warning, refusal string }{
		"an ordinary pod":    {template: pod("", "")},
		"the host":           {template: host, warning: "(host namespaces); write `podSecurity: privileged` for app"},
		"the field":          {template: host, field: "privileged"},
		"too little":         {template: host, field: "baseline", refusal: "write `podSecurity: privileged` for app"},
		"restricted":         {template: pod("", ""), field: "restricted", refusal: "write `podSecurity: baseline` for app"},
		"a hook":             {template: pod("annotations: {helm.sh/hook: post-upgrade}", "hostPID: true"), warning: "CronJob x"},
		"a hook that sleeps": {template: pod("annotations: {helm.sh/hook: pre-delete}", "hostPID: true")},
		"a label":            {template: host, manifest: labelled("privileged")},
		"a strict label":     {template: host, manifest: labelled("restricted"), warning: "give the Namespace shop of the add-on own the label"},
		"two levels":         {template: host, manifest: labelled("baseline"), field: "privileged", refusal: "already has the level baseline"},
		"no label":           {template: host, manifest: "{apiVersion: v1, kind: Namespace, metadata: {name: shop}}", field: "privileged"},
		"another namespace":  {template: pod("namespace: far", "hostPID: true"), field: "privileged", warning: "add the Namespace far with the label"},
		"a manifest":         {manifest: host, warning: "the add-on own: Pod Security refuses the pods of CronJob x: the namespace default"},
		"exempt":             {template: host, configuration: "exemptions: {namespaces: [shop]}"},
		"an exempt runtime":  {template: pod("", "hostPID: true, runtimeClassName: kata"), configuration: "exemptions: {runtimeClasses: [kata]}"},
		"an exempt user":     {template: host, field: "baseline", configuration: "exemptions: {usernames: [a]}", warning: "privileged"},
		"a strict cluster":   {template: pod("", ""), configuration: "defaults: {enforce: restricted}", warning: "write `podSecurity: baseline`"},
	} {
		t.Run(name, func(t *testing.T) {
			e := estateOfCharts(t, "shop", c.manifest, c.template)
			e.Addons.Charts[0].PodSecurity = c.field
			configuration := map[string]any{"apiVersion": "pod-security.admission.config.k8s.io/v1", "kind": "PodSecurityConfiguration",
				"defaults": map[string]any{"enforce": "baseline"}}
			if err := yaml.Unmarshal([]byte("{"+c.configuration+"}"), &configuration); err != nil {
				t.Fatal(err)
			}
			warnings, err := CheckPods(e, configuration)
			if (err != nil) != (c.refusal != "") || (err != nil && !strings.Contains(err.Error(), c.refusal)) {
				t.Errorf("the refusal is %v, want %q", err, c.refusal)
			}
			if (len(warnings) > 0) != (c.warning != "") || !strings.Contains(strings.Join(warnings, "\n"), c.warning) {
				t.Errorf("the warnings are %q, want %q", warnings, c.warning)
			}
		})
	}
}

func TestNamespacesOfCharts(t *testing.T) {
	for namespace, want := range map[string]int{"kube-prometheus-stack": 1, "kube-system": 0, "kube-node-lease": 0, "default": 0} {
		all, err := read(estateOfCharts(t, namespace, "", "", ""), profile.Facts{})
		if err != nil || len(all[0].objects) != want || len(all[1].objects) != 0 {
			t.Errorf("%s: %v, %v", namespace, all, err)
		}
	}
}

func TestAllChartsTellTheirMistakes(t *testing.T) {
	_, err := Check(estateOfCharts(t, "shop", "", `{{ fail "first" }}`, `{{ fail "second" }}`))
	if err == nil || !strings.Contains(err.Error(), "first") || !strings.Contains(err.Error(), "second") {
		t.Fatalf("got %v", err)
	}
	if own := refusalFor(err, "other"); own == nil || !strings.Contains(own.Why, "second") || refusalFor(err, "third") != nil {
		t.Errorf("the plan says of the second chart: %v", own)
	}
}
