package source

import (
	"bytes"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"bastide/internal/outcome"
	"bastide/internal/sim/charts"
	"bastide/internal/sim/charts/standin"
	"bastide/internal/sim/clock"
	"bastide/internal/sim/fault"
)

type unwatched struct{ faults *fault.Engine }

func (u unwatched) Faults() *fault.Engine                    { return u.faults }
func (unwatched) Begin(*http.Request) func(int, *fault.HTTP) { return func(int, *fault.HTTP) {} }

const regionAPI = "http://region.invalid"

// inRegion is the options of a command whose mirror is a simulated region with the chart app, and whose API is at api.
func inRegion(t *testing.T, api string) Options {
	t.Helper()
	folder := t.TempDir()
	if err := write(filepath.Join(folder, "app-1.2.3.tgz"), packed(t, "app", "1.2.3", "of the region")); err != nil {
		t.Fatal(err)
	}
	s := httptest.NewServer(&charts.Server{Folders: []string{folder}, Watch: unwatched{fault.NewEngine(clock.New(1))}, Region: regionAPI})
	t.Cleanup(s.Close)
	env := map[string]string{Variable: s.URL, "SCW_API_URL": api}
	return Options{LookupEnv: func(name string) (string, bool) { return env[name], env[name] != "" }}
}

var (
	cilium      = Chart{Repository: "https://helm.cilium.io", Name: "cilium", Version: "1.20.5"}
	certManager = Chart{Repository: "oci://quay.io/jetstack/charts/cert-manager", Name: "cert-manager", Version: "v1.21.1"}
	gateway     = Manifest("https://github.com/kubernetes-sigs/gateway-api/releases/download/v1.6.3/standard-install.yaml")
)

func isEmpty(t *testing.T, dir string) {
	t.Helper()
	if files, err := os.ReadDir(dir); err != nil || len(files) > 0 {
		t.Errorf("%s has %v; %v", dir, files, err)
	}
}

func TestChartsOfARegionStayInMemory(t *testing.T) {
	w := newWorld(t)
	all := []Chart{app, cilium, certManager, gateway}
	if err := Download(t.Context(), inRegion(t, regionAPI), w.e, all); err != nil {
		t.Fatal(err)
	}
	for _, c := range all {
		if archive, err := c.use(w.e.Dir); err != nil || isStandIn(archive) == (c == app) {
			t.Errorf("%s: a stand-in: %t; %v", c, isStandIn(archive), err)
		}
	}
	isEmpty(t, w.e.Dir)
}

// A fresh clone has the lock, and no cache.
func TestARegionLeavesPinsAlone(t *testing.T) {
	w := newWorld(t)
	w.pages[gateway.Repository[len("https://"):]] = []byte("of the publisher")
	w.offers("1.2.3", packed(t, "app", "1.2.3", "of the publisher"))
	if err := errors.Join(w.download(app, gateway), os.RemoveAll(filepath.Join(w.e.Dir, CacheDir))); err != nil {
		t.Fatal(err)
	}
	kept.Clear()
	before, err := os.ReadFile(filepath.Join(w.e.Dir, LockFile))
	if err != nil {
		t.Fatal(err)
	}
	if err := Download(t.Context(), inRegion(t, regionAPI), w.e, []Chart{app, gateway, cilium}); err != nil {
		t.Fatal(err)
	}
	if after, err := os.ReadFile(filepath.Join(w.e.Dir, LockFile)); err != nil || !bytes.Equal(before, after) {
		t.Errorf("the lock is now\n%s\n%v", after, err)
	}
	copied := t.TempDir()
	if err := Copy(w.e, copied); err != nil {
		t.Fatal(err)
	}
	isEmpty(t, copied)
}

func TestChartsOfARegionAreOnlyForThatRegion(t *testing.T) {
	for _, api := range []string{"", "https://api.scaleway.com", "http://another.invalid"} {
		for _, c := range []Chart{app, cilium, certManager, gateway} {
			w := newWorld(t)
			want(t, Download(t.Context(), inRegion(t, api), w.e, []Chart{c}), outcome.Refused, "unset "+Variable)
			if _, err := c.use(w.e.Dir); !errors.Is(err, ErrMissing) {
				t.Errorf("%s with the API %q: %v", c, api, err)
			}
			isEmpty(t, w.e.Dir)
		}
	}
}

func TestStandInsOutsideARegionAreRefused(t *testing.T) {
	archive, err := standin.Chart("helm.cilium.io", "cilium", "1.2.3")
	if err != nil {
		t.Fatal(err)
	}
	w := newWorld(t)
	w.offers("1.2.3", archive)
	want(t, w.download(app), outcome.Refused, "at "+w.url+" is a stand-in")
	isEmpty(t, w.e.Dir)

	pin := entry{app.Repository, app.Name, app.Version, app.Repository + "/app-1.2.3.tgz", digestOf(archive)}
	if err := errors.Join(write(app.file(w.e.Dir), archive), lockOf([]entry{pin}).write(w.e.Dir)); err != nil {
		t.Fatal(err)
	}
	w.offers("1.2.3", packed(t, "app", "1.2.3", "of the publisher"))
	want(t, w.download(app), outcome.Refused, "remove its entry from")
	want(t, w.load(app), outcome.Refused, CacheDir+" is a stand-in")
	if err := errors.Join(lockOf(nil).write(w.e.Dir), w.download(app), w.load(app)); err != nil {
		t.Errorf("without the entry: %v", err)
	}
}

// A rehearsal can start in a shell that points to another region.
func TestTheSharedCacheKeepsNothingOfARegion(t *testing.T) {
	w := newWorld(t)
	cache := t.TempDir()
	o := inRegion(t, regionAPI)
	if archive, err := Shared(t.Context(), o, cache, w.e, app); err != nil || !bytes.Equal(archive, packed(t, "app", "1.2.3", "of the region")) {
		t.Errorf("the region's own archive: %v", err)
	}
	if _, err := Shared(t.Context(), o, cache, w.e, cilium); !errors.Is(err, ErrUnavailable) {
		t.Errorf("a stand-in: %v", err)
	}
	isEmpty(t, cache)
}
