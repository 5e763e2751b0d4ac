package operation_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"bastide/internal/command/image"
	"bastide/internal/image/images"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
	"bastide/internal/sim"
	"bastide/internal/sim/api"
)

// gallery is an environment without a snapshot, in a region with an Image Factory.
type gallery struct {
	*place
	access sim.Access
}

func newGallery(t *testing.T) *gallery {
	t.Helper()
	p := newPlace(t)
	r := p.inRegion(api.Seed{})
	g := &gallery{p, r.Access}
	g.file("talos: {version: v1.13.5, snapshot: talos}",
		"talos: {version: v1.13.5, extensions: [siderolabs/gvisor], image: {source: qcow2}, firstBootFirewall: false}")
	return g
}

// file edits the environment's file.
func (g *gallery) file(old, text string) {
	g.t.Helper()
	data, err := os.ReadFile(filepath.Join(g.dir, "estate.yaml"))
	if err != nil {
		g.t.Fatal(err)
	}
	if !strings.Contains(string(data), old) {
		g.t.Fatalf("%q is not in the file", old)
	}
	g.write("estate.yaml", strings.Replace(string(data), old, text, 1))
}

func (g *gallery) page(method, path, body string) []byte {
	g.t.Helper()
	r, err := http.NewRequestWithContext(g.t.Context(), method, g.access.URL+path, strings.NewReader(body))
	if err != nil {
		g.t.Fatal(err)
	}
	res, err := http.DefaultClient.Do(r)
	if err != nil {
		g.t.Fatal(err)
	}
	defer func() { _ = res.Body.Close() }()
	text, err := io.ReadAll(res.Body)
	if err != nil || res.StatusCode >= 300 {
		g.t.Fatalf("%s %s: %d, %v: %s", method, path, res.StatusCode, err, text)
	}
	return text
}

func (g *gallery) faults(script string) {
	g.t.Helper()
	g.page("DELETE", "/sim/faults", "")
	g.page("POST", "/sim/faults", script)
}

// writes lists the calls that changed something, without those for the lock and the journal.
func (g *gallery) writes() []string {
	g.t.Helper()
	var log []api.Request
	if err := json.Unmarshal(g.page("GET", "/sim/requests", ""), &log); err != nil {
		g.t.Fatal(err)
	}
	var out []string
	for _, r := range log {
		ofBucket := r.Host == "s3" && !strings.Contains(r.Path, "/images/")
		if r.Mutating && !ofBucket && r.Host != "factory" {
			out = append(out, r.Method+" "+r.Path)
		}
	}
	return out
}

// build runs image build without a question.
func (g *gallery) build(from string) error {
	_, err := image.Make(g.t.Context(), g.env(), image.Options{From: from})
	return err
}

// plan is that of the image, which is built even if nothing needs it.
func (g *gallery) plan() (operation.Env, *session.Survey, plan.Plan) {
	g.t.Helper()
	e := g.env()
	v, err := e.SurveyCloud(g.t.Context(), session.Request{Image: true})
	if err != nil {
		g.t.Fatal(err)
	}
	return e, v, v.Plan().Only(func(a plan.Action) bool {
		return a.Step.Kind == blueprint.KindImageObject || a.Step.Kind == blueprint.KindSnapshot
	})
}

// foresee returns what plan says about the image.
func (g *gallery) foresee() error {
	e, v, p := g.plan()
	bare := &session.Survey{Estate: v.Estate, Cloud: v.Cloud, Images: v.Images}
	return e.Obstacles(g.t.Context(), &operation.Survey{Survey: bare}, p).PlanErr()
}

// prune deletes unused images.
func (g *gallery) prune() {
	g.t.Helper()
	if err := image.Prune(g.t.Context(), g.env(), func(image.Unpinned) {}); err != nil {
		g.t.Fatal(err)
	}
}

func (g *gallery) mustBuild(from string) {
	g.t.Helper()
	if err := g.build(from); err != nil {
		g.t.Fatal(err)
	}
}

func (g *gallery) images() *images.List {
	g.t.Helper()
	i, err := image.ListAll(g.t.Context(), g.open())
	if err != nil {
		g.t.Fatal(err)
	}
	return i
}

func (g *gallery) snapshots() (out []string) {
	for _, s := range g.images().Snapshots {
		out = append(out, s.Name+" "+s.Status)
	}
	return out
}

func (g *gallery) files() (out []string) {
	for _, o := range g.images().Objects {
		out = append(out, o.Key)
	}
	return out
}

const (
	gvisorImage    = "talos-v1.13.5-a6db52916eb3"
	gvisorSnapshot = gvisorImage + "-staging"
)

func want(t *testing.T, err error, code outcome.Code, parts ...string) {
	t.Helper()
	if outcome.CodeOf(err) != code {
		t.Fatalf("want exit code %d, got %v", code, err)
	}
	for _, part := range parts {
		if !strings.Contains(err.Error(), part) {
			t.Errorf("%q is not in: %v", part, err)
		}
	}
}

func same(t *testing.T, what string, have []string, want ...string) {
	t.Helper()
	if strings.Join(have, "; ") != strings.Join(want, "; ") {
		t.Errorf("%s: %q, want %q", what, have, want)
	}
}

// fetched downloads the image in one of its formats.
func (g *gallery) fetched(form string) string {
	g.t.Helper()
	s := g.open()
	id := s.Estate.Disks()[0].SchematicID()
	res, err := http.Post(g.vars["BASTIDE_FACTORY_URL"]+"/schematics", "application/yaml", bytes.NewReader(s.Estate.Disks()[0].Schematic()))
	if err != nil {
		g.t.Fatal(err)
	}
	_ = res.Body.Close()
	res, err = http.Get(g.vars["BASTIDE_FACTORY_URL"] + "/image/" + id + "/v1.13.5/metal-amd64." + form)
	if err != nil {
		g.t.Fatal(err)
	}
	defer func() { _ = res.Body.Close() }()
	name := filepath.Join(g.t.TempDir(), "metal-amd64."+form)
	to, err := os.Create(name)
	if err != nil {
		g.t.Fatal(err)
	}
	_, err = io.Copy(to, res.Body)
	if err = errors.Join(err, to.Close()); err != nil || res.StatusCode != http.StatusOK {
		g.t.Fatalf("%d, %v", res.StatusCode, err)
	}
	return name
}
