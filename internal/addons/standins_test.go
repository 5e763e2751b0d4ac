package addons

import (
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"bastide/internal/addons/object"
	"bastide/internal/addons/profile"
	"bastide/internal/addons/source"
	"bastide/internal/estate"
	"bastide/internal/kube"
	repositories "bastide/internal/sim/charts"
	"bastide/internal/sim/clock"
	"bastide/internal/sim/fault"
)

type unwatched struct{ faults *fault.Engine }

func (u unwatched) Faults() *fault.Engine                    { return u.faults }
func (unwatched) Begin(*http.Request) func(int, *fault.HTTP) { return func(int, *fault.HTTP) {} }

// withAllCharts is an estate with each built-in add-on that downloads something.
func withAllCharts(t *testing.T) *estate.Estate {
	t.Helper()
	e, err := estate.Load("../../examples/private")
	if err != nil {
		t.Fatal(err)
	}
	e.Addons.Manifests, e.Addons.Gateway.KindsOnly = nil, false
	e.GitOps = &estate.GitOps{Repository: "https://example.org/platform", Path: ".", Revision: "HEAD", Version: "10.8.0"}
	return e
}

// fromRegion renders the add-ons with the charts in a folder, and with stand-ins for the others.
func fromRegion(t *testing.T, e *estate.Estate, folder string) ([]addOn, error) {
	t.Helper()
	const api = "http://region.invalid"
	region := httptest.NewServer(&repositories.Server{Folders: []string{folder}, Watch: unwatched{fault.NewEngine(clock.New(1))}, Region: api})
	defer region.Close()
	env := map[string]string{source.Variable: region.URL, "SCW_API_URL": api}
	e.Dir = t.TempDir()
	if err := Download(t.Context(), source.Options{LookupEnv: func(name string) (string, bool) { return env[name], true }}, e); err != nil {
		t.Fatal(err)
	}
	return read(e, profile.Facts{})
}

func objectsFromRegion(t *testing.T, e *estate.Estate, folder string) map[string]*kube.Object {
	t.Helper()
	all, err := fromRegion(t, e, folder)
	if err != nil {
		t.Fatal(err)
	}
	if notes := warnings(all); len(notes) > 0 {
		t.Errorf("warnings: %q", notes)
	}
	out := map[string]*kube.Object{}
	for _, a := range all {
		for _, o := range a.objects {
			out[object.RefOf(o).String()] = o
		}
	}
	return out
}

func TestEachBuiltInChartHasAStandInOfAnyVersion(t *testing.T) {
	e := withAllCharts(t)
	a := &e.Addons
	a.Cilium.Version = "1.21.7"
	a.Gateway.Version = "v1.9.0"
	a.MetricsServer.Version = "4.0.0-rc.1"
	a.CertManager.Version = "v2.0.0+b"
	e.GitOps.Version = "99.0.0"
	got := slices.Sorted(maps.Values(BuiltIn(e)))
	if len(got) != len(Remote(e)) || strings.Join(got, " ") != "argocd cert-manager cilium gateway metrics-server" {
		t.Errorf("built in are %q of %v", got, Remote(e))
	}
	objects := objectsFromRegion(t, e, t.TempDir())
	for _, name := range []string{
		"DaemonSet kube-system/cilium", "Deployment kube-system/hubble-relay", "GatewayClass cilium",
		"CustomResourceDefinition httproutes.gateway.networking.k8s.io",
		"Deployment kube-system/metrics-server", "Deployment cert-manager/cert-manager", "CustomResourceDefinition clusterissuers.cert-manager.io",
		"Deployment argocd/argocd-server", "CustomResourceDefinition applications.argoproj.io",
	} {
		if objects[name] == nil {
			t.Fatalf("there is no %s in %q", name, slices.Sorted(maps.Keys(objects)))
		}
	}
	if image := imageOf(objects["DaemonSet kube-system/cilium"]); image != "quay.io/cilium/cilium:v1.21.7" {
		t.Errorf("Cilium's image is %s", image)
	}
}

// A rehearsal without a network fails for a built-in add-on that has no stand-in.
func TestEachChartAddonRendersFromItsStandIn(t *testing.T) {
	e := withAllCharts(t)
	for _, c := range estate.ChartAddons {
		c.Section(e).Enabled = new(true)
	}
	all, err := fromRegion(t, e, t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range estate.ChartAddons {
		isInNamespace := func(o *kube.Object) bool { return o.GetNamespace() == c.Namespace }
		i := slices.IndexFunc(all, func(a addOn) bool { return a.name == c.Name })
		if i < 0 || !slices.ContainsFunc(all[i].objects, isInNamespace) {
			t.Errorf("%s has no object in the namespace %s", c.Name, c.Namespace)
		}
	}
}

func TestTheUsersOwnChartIsNotBuiltIn(t *testing.T) {
	e := withAllCharts(t)
	second := chartedProfiles(e)[1].Chart
	second.Name, second.Chart = "second", second.Name
	e.Addons.Charts = []estate.Chart{second}
	if name, is := BuiltIn(e)[source.Of(second)]; is {
		t.Errorf("%s counts as the built-in %s", source.Of(second), name)
	}
}

// Values that stop Cilium are refused with its stand-in too.
func TestCiliumsStandInFollowsItsValues(t *testing.T) {
	for values, want := range map[string]string{
		"agent: false":               "the chart gives no DaemonSet kube-system/cilium",
		"preflight: {enabled: true}": "the chart gives no DaemonSet kube-system/cilium",
		"operator: {enabled: false}": "the chart gives no Deployment kube-system/cilium-operator",
		"nodeSelector: {a: b}":       "does not run on every node",
	} {
		e := withAllCharts(t)
		e.Addons.Cilium.Values = nil
		if err := yaml.Unmarshal([]byte(values), &e.Addons.Cilium.Values); err != nil {
			t.Fatal(err)
		}
		if _, err := fromRegion(t, e, t.TempDir()); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", values, err, want)
		}
	}
}
