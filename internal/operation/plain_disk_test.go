package operation_test

import (
	"bytes"
	"encoding/json"
	"net/http"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
)

// The first release built images without the serial console. New nodes boot such an image, and prune keeps it.
func TestImageOfTheFirstReleaseStaysInUse(t *testing.T) {
	t.Parallel()
	g := newGallery(t)
	g.mustBuild("")
	e := g.open().Estate.With(estate.Roster{PlainDisk: true})
	old, err := blueprint.Build(e, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	name := blueprint.ImageName(e.Talos.Version, e.Talos.SchematicID()) + "-staging"
	step, _ := old.Step(blueprint.ID(blueprint.KindSnapshot, name))
	built := g.images().Snapshots[0]
	if built.Name == name {
		t.Fatal("a new image has only the file's kernel arguments")
	}
	body, err := json.Marshal(struct {
		Name string   `json:"name"`
		Tags []string `json:"tags"`
	}{name, blueprint.ImageTags(e.Name, step, "", built.Digest)})
	if err != nil {
		t.Fatal(err)
	}
	req, err := http.NewRequestWithContext(t.Context(), "PATCH", g.access.URL+"/block/v1/zones/fr-par-1/snapshots/"+built.CloudID, bytes.NewReader(body))
	if err != nil {
		t.Fatal(err)
	}
	req.Header.Set("X-Auth-Token", secret)
	req.Header.Set("Content-Type", "application/json")
	res, err := http.DefaultClient.Do(req)
	if err != nil || res.Body.Close() != nil || res.StatusCode != http.StatusOK {
		t.Fatalf("%v, %v", res, err)
	}
	v, err := g.open().SurveyCloud(t.Context(), session.Request{})
	if err != nil {
		t.Fatal(err)
	}
	for _, a := range v.Plan().Actions {
		if k := a.Step.Kind; (k == blueprint.KindSnapshot || k == blueprint.KindImageObject) && a.Op != plan.Keep {
			t.Errorf("%s: %s", a.Step.ID, a.Op)
		}
	}
	g.prune()
	same(t, "snapshots", g.snapshots(), name+" available")
}
