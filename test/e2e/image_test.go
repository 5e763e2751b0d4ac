//go:build cluster || soak

package e2e

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"bastide/internal/estate"
	"bastide/internal/rehearsal"
)

const imageEstate = "testdata/estates/image"

// stageImage opens a region for an estate that makes its own image. An import takes a
// second. It has no nodes, so it needs no kube-apiserver.
func stageImage(t *testing.T, source string) (*rehearsal.Play, *estate.Estate) {
	t.Helper()
	e, err := estate.Load(imageEstate)
	if err != nil {
		t.Fatal(err)
	}
	s, err := rehearsal.Build(e, filepath.Join(t.TempDir(), "stage"), time.Now())
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(s.Env, estate.FileName)
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	text = []byte(strings.Replace(string(text), "kernelArgs:", "image: {source: "+source+"}, kernelArgs:", 1))
	if err := os.WriteFile(file, text, 0o600); err != nil {
		t.Fatal(err)
	}
	p, err := rehearsal.Open(t.Context(), s, bastide, 200)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := p.Close(); err != nil {
			t.Error(err)
		}
	})
	return p, e
}

// oneImage checks that the image exists once: one usable snapshot, one complete file, and
// no unfinished upload.
func oneImage(t *testing.T, p *rehearsal.Play) {
	t.Helper()
	var state struct {
		Products map[string]map[string][]map[string]any `json:"products"`
		Buckets  []struct{ Name string }                `json:"buckets"`
	}
	if err := p.Page(t.Context(), "/sim/state", &state); err != nil {
		t.Fatal(err)
	}
	snapshots := state.Products["block"]["snapshot"]
	if len(snapshots) != 1 || snapshots[0]["status"] != "available" {
		t.Errorf("snapshots: %v", snapshots)
	}
	whole := text(t, p, "/sim/state")
	if !strings.Contains(whole, `"uploads": 0`) && !strings.Contains(whole, `"uploads":0`) {
		t.Errorf("an upload is left: %s", whole)
	}
}

// A build that replaces the image deletes it and makes another one in one operation: it
// asks once and takes the lock once. Without a yes the old image stays.
func TestReplacedImage(t *testing.T) {
	t.Parallel()
	p, e := stageImage(t, "qcow2")
	play(t, p, 0, "image", "build", p.Stage.Env, "--yes")
	before := len(changes(t, p))
	if said := play(t, p, 3, "image", "build", p.Stage.Env, "--replace"); !strings.Contains(said, "that is deleted") {
		t.Errorf("it does not show what goes:\n%s", said)
	}
	for _, l := range changes(t, p)[before:] {
		if l.Path != "/schematics" { // the Image Factory is asked for an image of it beforehand
			t.Errorf("nobody said yes, and it wrote %s %s", l.Method, l.Path)
		}
	}
	play(t, p, 0, "image", "build", p.Stage.Env, "--replace", "--yes")
	oneImage(t, p)
	imports, journals := 0, map[string]bool{} // each lock has a journal
	for _, l := range changes(t, p)[before:] {
		if strings.HasSuffix(l.Path, "/import-from-object-storage") {
			imports++
		}
		if l.Method == http.MethodPut && strings.HasSuffix(l.Path, ".jsonl.age") {
			journals[l.Path] = true
		}
	}
	if imports != 1 || len(journals) != 1 {
		t.Errorf("%d imports and the journals %v, want one of each", imports, journals)
	}
	play(t, p, 0, wipe(p, e)...)
}

// If the store cuts each connection after 60 % of a part, the build ends cleanly and
// imports nothing. The next run uploads only what is missing.
func TestImageBuildOverAStoreThatCuts(t *testing.T) {
	t.Parallel()
	p, e := stageImage(t, "raw.zst")
	const part = 8 << 20
	faults(t, p, fmt.Sprintf(`{http: [{method: PUT, path: "/bastide-scene-*/images/*.qcow2", query: {partNumber: "3"}, cutAfter: %d}]}`, part*6/10))
	// A slow machine has to get to part 3 within the time-out.
	out, err := p.Command(t.Context(), "image", "build", p.Stage.Env, "--yes", "--timeout", "1m").CombinedOutput()
	if err == nil || !strings.Contains(string(out), "part 3 of images/") {
		t.Fatalf("%v: %s", err, out)
	}
	if now := text(t, p, "/sim/state"); strings.Contains(now, "import") || strings.Contains(census(t, p), "snapshot") {
		t.Errorf("something was imported: %s", now)
	}
	faults(t, p, "{}")
	before := len(changes(t, p))
	play(t, p, 0, "image", "build", p.Stage.Env, "--yes")
	parts := 0
	for _, l := range changes(t, p)[before:] {
		if l.Method == http.MethodPut && strings.HasSuffix(l.Path, ".qcow2") {
			parts++
		}
	}
	if parts == 0 || parts > 4 {
		t.Errorf("another run sent %d parts", parts)
	}
	oneImage(t, p)
	play(t, p, 0, wipe(p, e)...)
}

// The JSON of image list.
func TestImageListAsJSON(t *testing.T) {
	t.Parallel()
	p, e := stageImage(t, "qcow2")
	play(t, p, 0, "image", "build", p.Stage.Env, "--yes")
	out, err := p.Command(t.Context(), "image", "list", p.Stage.Env, "-o", "json").Output()
	if err != nil {
		t.Fatal(err)
	}
	tables := 0
	for d := json.NewDecoder(strings.NewReader(string(out))); d.More(); tables++ {
		var doc map[string]any
		if err := d.Decode(&doc); err != nil {
			t.Fatal(err)
		}
	}
	if tables == 0 || !strings.Contains(string(out), e.Disks()[0].SchematicID()) {
		t.Errorf("%d documents: %s", tables, out)
	}
	play(t, p, 0, wipe(p, e)...)
}
