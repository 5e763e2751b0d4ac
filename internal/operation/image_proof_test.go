package operation_test

import (
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"

	"bastide/internal/command/image"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/run"
	"bastide/internal/session"
)

const otherDigest = "sha256:0000000000000000000000000000000000000000000000000000000000000000"

// retag changes or removes the digest in a snapshot's tags.
func (g *gallery) retag(id, digest string) {
	g.t.Helper()
	call := func(method, body string) (s struct{ Tags []string }) {
		req, err := http.NewRequestWithContext(g.t.Context(), method, g.access.URL+"/block/v1/zones/fr-par-1/snapshots/"+id, strings.NewReader(body))
		if err != nil {
			g.t.Fatal(err)
		}
		req.Header.Set("X-Auth-Token", secret)
		req.Header.Set("Content-Type", "application/json")
		res, err := http.DefaultClient.Do(req)
		if err != nil || res.StatusCode != http.StatusOK {
			g.t.Fatalf("%s: %v, %v", method, res, err)
		}
		defer func() { _ = res.Body.Close() }()
		if err := json.NewDecoder(res.Body).Decode(&s); err != nil {
			g.t.Fatal(err)
		}
		return s
	}
	tags := slices.DeleteFunc(call("GET", "").Tags, func(tag string) bool { return strings.HasPrefix(tag, blueprint.TagDigest) })
	if digest != "" {
		tags = append(tags, blueprint.TagDigest+digest)
	}
	body, err := json.Marshal(map[string]any{"tags": tags})
	if err != nil {
		g.t.Fatal(err)
	}
	call("PATCH", string(body))
}

func (g *gallery) removeFile() {
	g.t.Helper()
	ctx, h, err := g.open().Lock(g.t.Context())
	if err != nil {
		g.t.Fatal(err)
	}
	kept, err := g.open().Store()
	if err == nil {
		err = kept.RemoveImage(ctx, "images/"+gvisorImage+".qcow2")
	}
	h.Release(g.t.Context(), err)
	if err != nil {
		g.t.Fatal(err)
	}
}

// A snapshot with another digest, or none, is not the image of the file. build imports a new one,
// which then counts although it is younger, and prune deletes the wrong one.
func TestSnapshotWithAnotherDigestIsNotUsed(t *testing.T) {
	t.Parallel()
	for name, digest := range map[string]string{"another": otherDigest, "none": ""} {
		t.Run(name, func(t *testing.T) {
			g := newGallery(t)
			g.mustBuild("")
			wrong := g.images().Snapshots[0].CloudID
			g.retag(wrong, digest)
			v, err := g.open().SurveyCloud(t.Context(), session.Request{})
			if err != nil {
				t.Fatal(err)
			}
			for _, a := range v.Plan().Actions {
				if a.Step.Kind == blueprint.KindSnapshot && a.Op != plan.Create {
					t.Errorf("the plan is to %s the snapshot", a.Op)
				}
			}
			same(t, "strays", strays(v.Live), wrong)
			g.mustBuild("")
			all := g.images().Snapshots
			if len(all) != 2 {
				t.Fatalf("want the wrong snapshot and the right one, got %d", len(all))
			}
			if v, err = g.open().SurveyCloud(t.Context(), session.Request{}); err != nil {
				t.Fatal(err)
			}
			same(t, "strays after the build", strays(v.Live), wrong)
			before := g.writes()
			g.mustBuild("")
			if after := g.writes(); len(after) != len(before) {
				t.Errorf("another run wrote %v", after[len(before):])
			}
			g.prune()
			left := g.images().Snapshots
			if len(left) != 1 || left[0].CloudID == wrong {
				t.Errorf("a prune left %v", left)
			}
		})
	}
}

func strays(l plan.Live) (ids []string) {
	for _, s := range l.Strays {
		ids = append(ids, s.CloudID)
	}
	return ids
}

// If the image file is missing, the snapshot's tag proves its content. bastide refuses a snapshot
// without that tag until prune has deleted it.
func TestTagsProveASnapshotWithoutItsFile(t *testing.T) {
	t.Parallel()
	g := newGallery(t)
	g.mustBuild("")
	g.removeFile()
	before := g.writes()
	g.mustBuild("")
	if after := g.writes(); len(after) != len(before) {
		t.Errorf("another run wrote %v", after[len(before):])
	}
	id := g.images().Snapshots[0].CloudID
	g.retag(id, "")
	want(t, g.build(""), outcome.Refused, id, blueprint.TagDigest, "bastide image prune")
	v, err := g.open().SurveyCloud(t.Context(), session.Request{})
	if err != nil {
		t.Fatal(err)
	}
	want(t, run.Blocked(v.Plan()), outcome.Refused, id)
	g.prune()
	g.mustBuild("")
	if all := g.images().Snapshots; len(all) != 1 || all[0].CloudID == id {
		t.Errorf("want a new snapshot, got %v", all)
	}
}

func TestBuildDescribesTheImage(t *testing.T) {
	t.Parallel()
	g := newGallery(t)
	made, err := image.Make(t.Context(), g.env(), image.Options{})
	if err != nil {
		t.Fatal(err)
	}
	i := g.images()
	object := i.Objects[0]
	sentence := "the image exists: the snapshot " + gvisorSnapshot + " (" + i.Snapshots[0].CloudID + "), from " + object.Key + ", digest " + object.Image.Digest[:19] + ", from " + object.Image.Source
	if made != sentence {
		t.Errorf("%q, want %q", made, sentence)
	}
	if made, err = image.Make(t.Context(), g.env(), image.Options{}); err != nil || made != sentence {
		t.Errorf("the next run: %q, %v", made, err)
	}
}

// An unused image can be replaced by one with other content. Its file and snapshots are deleted,
// and the next build creates both.
func TestReplaceImage(t *testing.T) {
	t.Parallel()
	g := newGallery(t)
	first, second := g.fetched("qcow2"), g.fetched("raw.zst")
	g.mustBuild(first)
	old := g.images()
	if have := old.Objects[0].Image.Source; have != first {
		t.Errorf("it is from %s, want %s", have, first)
	}
	want(t, g.build(second), outcome.Refused, first, "--replace")
	if _, err := image.Make(t.Context(), g.env(), image.Options{From: second, Replace: true, Replaced: func(image.Unpinned) {}}); err != nil {
		t.Fatal(err)
	}
	now := g.images()
	if len(now.Snapshots) != 1 || len(now.Objects) != 1 || now.Objects[0].Image.Source != second || now.Snapshots[0].CloudID == old.Snapshots[0].CloudID ||
		now.Snapshots[0].Digest != now.Objects[0].Image.Digest || now.Objects[0].Image.Digest == old.Objects[0].Image.Digest {
		t.Errorf("after a replacement: %+v, %+v", now.Snapshots, now.Objects)
	}
}
