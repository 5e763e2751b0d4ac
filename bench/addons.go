package main

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/sim"
	"bastide/internal/sim/charts"
	"bastide/internal/sim/clock"
	"bastide/internal/sim/fault"
)

const chartsVariable = "BASTIDE_TEST_CHARTS"

// pinCharts replaces the environment by a copy that has downloaded its charts, as a user's has. It says where they are
// from.
func (c *config) pinCharts(ctx context.Context) (from string, err error) {
	env := filepath.Join(c.dir, "pinned")
	if err := os.RemoveAll(env); err != nil {
		return "", err
	}
	if err := os.CopyFS(env, os.DirFS(c.env)); err != nil {
		return "", err
	}
	c.env = env
	from = "charts of their publishers"
	cmd := exec.CommandContext(ctx, c.binary, "render", "addons", env)
	if folder := os.Getenv(chartsVariable); folder != "" {
		if err := useVersionsOf(folder, filepath.Join(env, estate.FileName)); err != nil {
			return "", err
		}
		mirror := httptest.NewServer(&charts.Server{
			Folders: []string{folder}, Watch: unwatched{fault.NewEngine(clock.New(1))},
		})
		defer mirror.Close()
		cmd.Env = append(os.Environ(), sim.ChartsVariable+"="+mirror.URL)
		from = "charts of " + chartsVariable
	}
	if _, err := timed(cmd); err != nil {
		return "", fmt.Errorf("%w\nname a folder with them in %s, or leave this table out with -table=", err, chartsVariable)
	}
	return from, nil
}

// unwatched lets the mirror of charts run without a region that logs its calls.
type unwatched struct{ engine *fault.Engine }

func (u unwatched) Faults() *fault.Engine                    { return u.engine }
func (unwatched) Begin(*http.Request) func(int, *fault.HTTP) { return func(int, *fault.HTTP) {} }

// useVersionsOf gives the built-in add-ons of a file the versions that a folder has.
func useVersionsOf(folder, file string) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	for field, pattern := range map[string]string{"cilium": "cilium-*.tgz", "metricsServer": "metrics-server-*.tgz",
		"certManager": "cert-manager-*.tgz",
		"gateway":     "github.com/kubernetes-sigs/gateway-api/releases/download/*"} {
		found, err := filepath.Glob(filepath.Join(folder, pattern))
		if err != nil || len(found) == 0 {
			return fmt.Errorf("the folder in %s has no %s", chartsVariable, pattern)
		}
		before, after, _ := strings.Cut(filepath.Base(pattern), "*")
		version := strings.TrimSuffix(strings.TrimPrefix(filepath.Base(found[len(found)-1]), before), after)
		text = regexp.MustCompile(`(?m)^  `+field+`: \{enabled`).ReplaceAll(text,
			[]byte("  "+field+": {version: "+version+", enabled"))
		text = regexp.MustCompile(`(?m)^  `+field+`:$`).ReplaceAll(withAddOn(text, field),
			[]byte("$0\n    version: "+version))
	}
	return os.WriteFile(file, text, 0o600)
}

// withAddOn gives a file's addons an empty field, unless they have it.
func withAddOn(text []byte, field string) []byte {
	if bytes.Contains(text, []byte("\n  "+field+":")) {
		return text
	}
	return regexp.MustCompile(`(?m)^addons:.*\n`).ReplaceAll(text, []byte("${0}  "+field+":\n"))
}

// kinds are the objects that withObjects adds to an estate. No controller acts on them, so they cost the cluster
// nothing.
var kinds = []string{
	"apiVersion: v1, kind: ConfigMap, data: {color: blue, size: large}",
	"apiVersion: v1, kind: Secret, stringData: {token: of-a-benchmark}",
	"apiVersion: v1, kind: ServiceAccount",
	"apiVersion: v1, kind: Service, spec: {ports: [{name: http, port: 80}]}",
	"apiVersion: rbac.authorization.k8s.io/v1, kind: Role, rules: [{apiGroups: [apps], resources: [deployments], verbs: " +
		"[get, list]}]",
	"apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, spec: {podSelector: {matchLabels: {app: web}}, ingress: " +
		"[{ports: [{port: 80}]}]}",
}

// withObjects adds a manifest, so that the add-ons have so many objects, and measures a command.
func (s *scene) withObjects(
	ctx context.Context, c config, total int, command func() (sample, error),
) (median sample, err error) {
	fmt.Fprintf(os.Stderr, "bench: applying %d objects\n", total)
	const namespaces = 20
	const entry = "$0\n    - {name: filling, files: [filling.yaml]}"
	if s.shipped == 0 {
		rendered, err := s.bastide(ctx, "render", "addons", s.Stage.Env)
		if err != nil {
			return median, err
		}
		s.shipped = strings.Count(rendered.output, "\nkind: ")
		file := filepath.Join(s.Stage.Env, estate.FileName)
		text, err := os.ReadFile(file)
		if err != nil {
			return median, err
		}
		if err := os.WriteFile(file, regexp.MustCompile(`(?m)^  manifests:$`).ReplaceAll(withAddOn(text, "manifests"),
			[]byte(entry)), 0o600); err != nil {
			return median, err
		}
	}
	var text []byte
	for i := range total - s.shipped {
		team := i % namespaces
		if i < namespaces {
			text = fmt.Appendf(text, "---\napiVersion: v1\nkind: Namespace\nmetadata: {name: team-%d}\n", team)
		} else {
			text = fmt.Appendf(text, "---\n{metadata: {name: app-%d, namespace: team-%d, labels: {app: web}}, %s}\n", i, team,
				kinds[i/namespaces%len(kinds)])
		}
	}
	if err := os.WriteFile(filepath.Join(s.Stage.Env, "filling.yaml"), text, 0o600); err != nil {
		return median, err
	}
	if _, err := s.bastide(ctx, "up", s.Stage.Env, "--yes", "--timeout", "30m"); err != nil {
		return median, err
	}
	err = s.inTurns(ctx, c, turn{&median, command})
	return median, err
}
