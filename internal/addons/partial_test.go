package addons

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"bastide/internal/addons/object"
	"bastide/internal/addons/profile"
	"bastide/internal/addons/source"
	"bastide/internal/estate"
	"bastide/internal/kube"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

func noFacts(context.Context, plan.Known) (profile.Facts, error) { return profile.Facts{}, nil }

// partialLayer reads a file with the storage driver and the manifest site.
func partialLayer(t *testing.T, manifest string) *Layer {
	e := estateWith(t, map[string]string{"site.yaml": manifest})
	e.Scaleway = estate.Scaleway{Region: "fr-par", Zones: []string{"fr-par-1"}}
	e.Addons.Storage.Enabled = new(true)
	e.Addons.Manifests = []estate.Manifests{{Name: "site", Files: []string{"site.yaml"}}}
	return &Layer{Estate: e, Partial: &Partial{}, Facts: noFacts}
}

func wantLeftOut(t *testing.T, l *Layer, want ...string) {
	t.Helper()
	if _, err := l.Observe(t.Context(), &blueprint.Graph{}, plan.Live{}); err != nil {
		t.Fatal(err)
	}
	if have := slices.Sorted(maps.Keys(l.Wanted.LeftOut)); !slices.Equal(have, want) || len(l.Wanted.Objects) == 0 {
		t.Fatalf("it leaves out %v and keeps %d objects, want to leave out %v: %v", have, len(l.Wanted.Objects), want, l.Wanted.Unread)
	}
}

const siteSettings = "{apiVersion: v1, kind: ConfigMap, metadata: {name: site-settings}}"

func TestAPartialReadingLetsARestoreHoldAnUnreadManifest(t *testing.T) {
	l := partialLayer(t, `kind: "ConfigMap`)
	wantLeftOut(t, l, "site")

	c, err := l.CompareWithBackup(func(func(string) bool) ([]*kube.Object, error) { return nil, nil })

	if err != nil || len(c.Differing) != 1 || c.Differing[0].How != Uncompared {
		t.Errorf("the comparison is %+v, %v", c, err)
	}
}

func TestAPartialReadingNeverAppliesAnAddOnWithoutItsKey(t *testing.T) {
	l := partialLayer(t, siteSettings)
	l.Partial.LoseKey(estate.StorageName, errors.New("no key"))
	wantLeftOut(t, l, estate.StorageName)

	_, err := l.Apply(t.Context(), plan.Action{Step: blueprint.Step{Name: estate.StorageName}}, plan.Live{})

	if _, leftOut := errors.AsType[LeftOutError](err); !leftOut {
		t.Errorf("Apply returns %v", err)
	}
}

// emptyRepository answers each request with 404.
type emptyRepository struct{ requests int }

func (e *emptyRepository) RoundTrip(r *http.Request) (*http.Response, error) {
	e.requests++
	return &http.Response{StatusCode: http.StatusNotFound, Request: r, Body: io.NopCloser(strings.NewReader(""))}, nil
}

func TestAPartialReadingTriesADownloadOnce(t *testing.T) {
	l := partialLayer(t, siteSettings)
	l.Estate.Addons.Charts = []estate.Chart{{Name: "shop", Namespace: "shop", Repository: "https://charts.example.org", Version: "1.0.0"}}
	repository := &emptyRepository{}
	l.Charts = source.Options{Transport: repository, LookupEnv: func(string) (string, bool) { return "", false }}

	wantLeftOut(t, l, "shop", "site")
	first := repository.requests
	wantLeftOut(t, l, "shop", "site")

	if first == 0 || repository.requests != first {
		t.Errorf("%d requests after the first reading, and %d after the second", first, repository.requests)
	}
}

func TestAPartialReadingKeepsTheLabelsOfAnUnreadNamespace(t *testing.T) {
	login := func(namespace string) *kube.Object { return object.NewRef("v1", "Secret", namespace, "login").Object() }
	all := []addOn{{name: estate.LoginsName, objects: []*kube.Object{login("old"), login("new")}}, {name: "site"}}
	known := inventories{"site": {objects: []object.Ref{object.NewRef("v1", "Namespace", "", "old")}}}

	leaveOutFiles(partialLayer(t, "").Estate, all, errors.New("a typo"))
	all = withoutNamespacesOfLeftOut(all, known)

	if have := fmt.Sprint(object.RefsOf(all[0].objects)); have != "[Namespace new Secret old/login Secret new/login]" {
		t.Errorf("the logins apply %s", have)
	}
}

func TestAPartialReadingLeavesOutWhatTheEstateCouldNotLoad(t *testing.T) {
	minimal, err := os.ReadFile("../estate/testdata/valid/minimal.yaml")
	if err != nil {
		t.Fatal(err)
	}
	const rest = `maintenance: {inCluster: true, pod: {image: "example.org/bastide:1"}}
addons: {defaults: false, storage: {enabled: true}, %s}`

	for section, want := range map[string]string{
		"manifests: [{name: site, files: [lost.yaml]}]":                              "site",
		"manifests: [{name: site, files: [lost/*.yaml]}]":                            "site",
		"charts: [{name: shop, namespace: shop, path: lost}]":                        "shop",
		"charts: [{name: shop, namespace: shop, path: shop, valuesFiles: [lost/*]}]": "shop",
		"metricsServer: {enabled: true, valuesFiles: [lost.yaml]}":                   "maintain metrics-server",
	} {
		t.Run(section, func(t *testing.T) {
			dir := estateWith(t, map[string]string{
				estate.FileName:         string(minimal) + fmt.Sprintf(rest, section),
				"shop/Chart.yaml":       "{apiVersion: v2, name: shop, version: 1.0.0}",
				"shop/templates/a.yaml": siteSettings,
			}).Dir
			e, _, err := estate.LoadFor(dir, estate.Restoring)
			if err != nil {
				t.Fatal(err)
			}

			l := &Layer{Estate: e, Partial: &Partial{}, Facts: noFacts}
			l.Charts = source.Options{Transport: &emptyRepository{}, LookupEnv: func(string) (string, bool) { return "", false }}
			wantLeftOut(t, l, strings.Fields(want)...)

			if !strings.Contains(l.Wanted.Unread.Error(), "lost") {
				t.Errorf("the reason does not name the file: %v", l.Wanted.Unread)
			}
		})
	}
}
