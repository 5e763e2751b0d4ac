package main

import (
	"context"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"

	"bastide/internal/addons"
	"bastide/internal/addons/source"
	"bastide/internal/estate"
	"bastide/internal/sim"
	"bastide/internal/sim/charts"
	"bastide/internal/sim/clock"
	"bastide/internal/sim/fault"
)

const chartsVariable = "BASTIDE_TEST_CHARTS"

// chartFiles are the built-in add-ons' files in a folder of charts. The star is the version.
var chartFiles = map[string]string{
	"cilium":        "cilium-*.tgz",
	"metricsServer": "metrics-server-*.tgz",
	"certManager":   "cert-manager-*.tgz",
	"gateway":       "github.com/kubernetes-sigs/gateway-api/releases/download/*/standard-install.yaml",
}

// pinCharts puts the charts of BASTIDE_TEST_CHARTS into an environment's cache, where a user has them too. It returns
// a line for each chart, which says whether it is real or left to the simulated region.
func pinCharts(ctx context.Context, env string) (string, error) {
	folder := os.Getenv(chartsVariable)
	if folder != "" {
		if err := pinFrom(ctx, folder, env); err != nil {
			return "", err
		}
	}

	e, err := estate.Load(env)
	if err != nil {
		return "", err
	}
	var lines strings.Builder
	for _, chart := range addons.Remote(e) {
		origin := "a stand-in, because " + chartsVariable + " lacks it"
		if chart.In(e.Dir) {
			origin = "real"
		}
		fmt.Fprintf(&lines, "  %s: %s\n", chart, origin)
	}
	return lines.String(), nil
}

func pinFrom(ctx context.Context, folder, env string) error {
	if err := useVersionsOf(folder, env); err != nil {
		return err
	}
	e, err := estate.Load(env)
	if err != nil {
		return err
	}

	var available []source.Chart
	for _, chart := range addons.Remote(e) {
		file := chart.Name + "-" + chart.Version + ".tgz"
		if chart.Name == "" {
			file = strings.TrimPrefix(chart.Repository, "https://")
		}
		if _, err := os.Stat(filepath.Join(folder, file)); err == nil || chart.In(e.Dir) {
			available = append(available, chart)
		}
	}

	watch := unwatched{fault.NewEngine(clock.New(1))}
	mirror := httptest.NewServer(&charts.Server{Folders: []string{folder}, Watch: watch})
	defer mirror.Close()
	lookup := func(name string) (string, bool) {
		if name == sim.ChartsVariable {
			return mirror.URL, true
		}
		return "", false
	}
	return source.Download(ctx, source.Options{LookupEnv: lookup}, e, available)
}

// unwatched lets the mirror of charts run without a region that logs its calls.
type unwatched struct{ engine *fault.Engine }

func (u unwatched) Faults() *fault.Engine                    { return u.engine }
func (unwatched) Begin(*http.Request) func(int, *fault.HTTP) { return func(int, *fault.HTTP) {} }

// useVersionsOf gives an environment's built-in add-ons the versions that a folder contains.
func useVersionsOf(folder, env string) error {
	var versions []string
	for addOn, pattern := range chartFiles {
		found, err := fs.Glob(os.DirFS(folder), pattern)
		if err != nil {
			return err
		}
		if len(found) == 0 {
			continue
		}
		before, after, _ := strings.Cut(pattern, "*")
		version := strings.TrimSuffix(strings.TrimPrefix(found[len(found)-1], before), after)
		versions = append(versions, fmt.Sprintf("addons: {%s: {version: %s}}", addOn, version))
	}
	return addToFile(env, versions...)
}
