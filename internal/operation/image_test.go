package operation_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"bastide/internal/command/image"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/session"
)

// A second build writes nothing, and plan finds the image. If the snapshot is lost, the next build
// imports it again from the image file.
func TestImageIsBuiltOnce(t *testing.T) {
	t.Parallel()
	g := newGallery(t)
	g.mustBuild("")
	same(t, "snapshots", g.snapshots(), gvisorSnapshot+" available")
	same(t, "files", g.files(), "images/"+gvisorImage+".qcow2")
	before := g.writes()
	g.mustBuild("")
	v, err := g.open().SurveyCloud(t.Context(), session.Request{})
	if err != nil {
		t.Fatal(err)
	}
	for _, a := range v.Plan().Actions {
		if kind := string(a.Step.Kind); (kind == "snapshot" || kind == "image-object") && a.Op != plan.Keep {
			t.Errorf("%s: %s", a.Step.ID, a.Op)
		}
	}
	if after := g.writes(); len(after) != len(before) {
		t.Errorf("another run wrote %v", after[len(before):])
	}
	g.page("DELETE", "/sim/faults", "")
	id := g.images().Snapshots[0].CloudID
	req, err := http.NewRequestWithContext(t.Context(), "DELETE", g.access.URL+"/block/v1/zones/fr-par-1/snapshots/"+id, nil)
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("X-Auth-Token", secret)
	if res, err := http.DefaultClient.Do(req); err != nil || res.StatusCode != http.StatusNoContent {
		t.Fatalf("%v, %v", res, err)
	}
	before = g.writes()
	g.mustBuild("")
	same(t, "a new snapshot costs", g.writes()[len(before):], "POST /block/v1/zones/fr-par-1/snapshots/import-from-object-storage")
}

// The same disk as a file gives the same image. A file with another disk is refused.
func TestImageFromAFile(t *testing.T) {
	t.Parallel()
	g := newGallery(t)
	file := g.fetched("qcow2")
	g.mustBuild(file)
	same(t, "snapshots", g.snapshots(), gvisorSnapshot+" available")
	before := g.writes()
	g.mustBuild(file)
	if after := g.writes(); len(after) != len(before) {
		t.Errorf("another run wrote %v", after[len(before):])
	}
	want(t, g.build(g.fetched("raw.zst")), outcome.Refused, "exists with another digest")
	broken := filepath.Join(t.TempDir(), "page.qcow2")
	if err := os.WriteFile(broken, []byte("<html>402 payment required</html>"), 0o600); err != nil {
		t.Fatal(err)
	}
	want(t, g.build(broken), outcome.Refused, "HTML")
}

// A file that is no disk image is refused before the lock is taken. A web page at an address is
// found only later, so it is a failure.
func TestWrongFilesAreRefusedBeforeTheLock(t *testing.T) {
	t.Parallel()
	g := newGallery(t)
	disk := filepath.Join(t.TempDir(), "disk.vmdk")
	if err := os.WriteFile(disk, append([]byte("KDMV"), make([]byte, 4096)...), 0o600); err != nil {
		t.Fatal(err)
	}
	declined := func(from string) error { // so the lock is never taken
		_, err := image.Make(t.Context(), operation.Env{Session: g.open(), User: &user{declines: "Build this image?"}}, image.Options{From: from})
		return err
	}
	for from, says := range map[string]string{disk: "hypervisor", "nosuch": "there is no such file", t.TempDir(): "a folder"} {
		want(t, declined(from), outcome.Refused, says)
	}
	for _, form := range []string{"raw.zst", "raw.xz", "qcow2"} {
		want(t, declined(g.fetched(form)), outcome.Refused, "you answered no")
	}
	page := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, "<!doctype html><html>sign in</html>")
	}))
	defer page.Close()
	want(t, g.build(page.URL+"/disk.qcow2"), outcome.Failed, "HTML")
	if w := g.writes(); len(w) > 0 {
		t.Errorf("written: %v", w)
	}
}

// A misspelt extension or an unknown version is found before anything is written, and the error
// suggests the right one.
func TestFactoryIsAskedBeforeAnyWrite(t *testing.T) {
	t.Parallel()
	g := newGallery(t)
	g.file("siderolabs/gvisor", "siderolabs/gvizor")
	want(t, g.build(""), outcome.Refused, "talos.extensions[0]", "did you mean siderolabs/gvisor")
	want(t, g.foresee(), outcome.Refused, "talos.extensions[0]", "did you mean siderolabs/gvisor")
	g.file("siderolabs/gvizor", "siderolabs/gvisor")
	if err := g.foresee(); err != nil {
		t.Errorf("a correct plan: %v", err)
	}
	g.faults("http:\n  - {path: \"/version/**\", status: 404, body: nothing here}")
	if err := g.foresee(); err != nil {
		t.Errorf("a plan while the Factory is down: %v", err)
	}
	g.faults("{}")
	g.file("v1.13.5", "v1.13.99")
	want(t, g.build(""), outcome.Refused, "there is no image of Talos v1.13.99", "choose one of")
	g.file("v1.13.99", "v1.13.5")
	g.vars["BASTIDE_FACTORY_URL"] = "ftp://example.org"
	want(t, g.build(""), outcome.Refused, "BASTIDE_FACTORY_URL")
	if w := g.writes(); len(w) > 0 {
		t.Errorf("written: %v", w)
	}
}

// After a failed import, bastide fails at once and names the snapshot. The next run deletes that snapshot
// and imports again, without another upload.
func TestFieldReport42AFailedImportIsReplaced(t *testing.T) {
	t.Parallel()
	g := newGallery(t)
	g.faults(`{events: [{event: snapshot-import-error, node: ` + gvisorSnapshot + `}]}`)
	err := g.build("")
	same(t, "snapshots", g.snapshots(), gvisorSnapshot+" error")
	id := g.images().Snapshots[0].CloudID
	want(t, err, outcome.Failed, id, "could not create a disk", "run the command again")
	v, err := g.open().SurveyCloud(t.Context(), session.Request{})
	if err != nil {
		t.Fatal(err)
	}
	made := map[string]plan.Op{}
	for _, a := range v.Plan().Actions {
		made[string(a.Step.Kind)] = a.Op
	}
	if made["snapshot"] != plan.Create || made["image-object"] != plan.Keep {
		t.Errorf("the plan is to %s the snapshot and to %s its file", made["snapshot"], made["image-object"])
	}
	before := g.writes()
	g.mustBuild("")
	same(t, "another run", g.writes()[len(before):], "DELETE /block/v1/zones/fr-par-1/snapshots/"+id, "POST /block/v1/zones/fr-par-1/snapshots/import-from-object-storage")
	same(t, "snapshots", g.snapshots(), gvisorSnapshot+" available")
}

// The build of one environment must not delete the image of another one's nodes. A new
// version does not replace the old one, and prune deletes only the estate's own unused images.
func TestFieldReport43AnEstatePrunesItsOwnImagesOnly(t *testing.T) {
	t.Parallel()
	g := newGallery(t)
	g.mustBuild("")
	other := *g
	place := *g.place
	other.place = &place
	other.dir = t.TempDir()
	data, err := os.ReadFile(filepath.Join(g.dir, "estate.yaml"))
	if err != nil {
		t.Fatal(err)
	}
	other.write("estate.yaml", strings.NewReplacer("name: staging", "name: production", "v1.13.5", "v1.13.4").Replace(string(data)))
	other.mustBuild("")
	g.prune()
	other.prune()
	same(t, "snapshots of staging", g.snapshots(), gvisorSnapshot+" available")
	same(t, "snapshots of production", other.snapshots(), "talos-v1.13.4-a6db52916eb3-production available")

	g.file("extensions: [siderolabs/gvisor], ", "")
	g.mustBuild("")
	same(t, "snapshots after the second build", g.snapshots(), gvisorSnapshot+" available", "talos-v1.13.5-5c40aeb3a630-staging available")
	g.prune()
	same(t, "after a prune", g.snapshots(), "talos-v1.13.5-5c40aeb3a630-staging available")
	same(t, "files after a prune", g.files(), "images/talos-v1.13.5-5c40aeb3a630.qcow2")
	same(t, "snapshots of production", other.snapshots(), "talos-v1.13.4-a6db52916eb3-production available")
	same(t, "files of production", other.files(), "images/talos-v1.13.4-a6db52916eb3.qcow2")
}

// After an upload was cut, nothing is imported, and the next run completes it.
func TestIncompleteUploadIsNotImported(t *testing.T) {
	t.Parallel()
	g := newGallery(t)
	g.faults(`{http: [{method: PUT, path: "/bastide-staging-*/images/*.qcow2", query: {partNumber: "3"}, status: 403, body: "<Error><Code>AccessDenied</Code></Error>", headers: {Content-Type: application/xml}}]}`)
	want(t, g.build(""), outcome.Failed, "part 3")
	if s := g.snapshots(); len(s) > 0 {
		t.Errorf("imported: %v", s)
	}
	g.faults(`{}`)
	g.mustBuild("")
	same(t, "snapshots", g.snapshots(), gvisorSnapshot+" available")
}

// The price includes the image file if its size is known. If it cannot be read, the command goes
// on.
func TestPriceIncludesTheImageFile(t *testing.T) {
	t.Parallel()
	g := newGallery(t)
	const key = "images/" + gvisorImage + ".qcow2"
	size := func() int64 {
		t.Helper()
		s := g.open()
		if err := s.AskPrices(t.Context()); err != nil {
			t.Fatal(err)
		}
		return s.Prices(time.Minute).Files[key]
	}
	if n := size(); n != 0 {
		t.Errorf("before the build it has %d bytes", n)
	}
	g.mustBuild("")
	if have := g.images().Objects; len(have) != 1 || size() != have[0].Size || have[0].Size == 0 {
		t.Errorf("it has %d bytes, and is %+v", size(), have)
	}
	g.faults(`{http: [{path: "/bastide-staging-*/images/**", status: 403, body: "<Error><Code>AccessDenied</Code></Error>", headers: {Content-Type: application/xml}}]}`)
	if n := size(); n != 0 {
		t.Errorf("the unreadable file has %d bytes", n)
	}
}
