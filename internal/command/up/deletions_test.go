package up

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"bastide/internal/outcome"
	"bastide/internal/plan/blueprint"
)

var deleteBuckets = Options{DeleteData: []string{blueprint.DataBuckets}}

func TestProtectionForbidsDeletingData(t *testing.T) {
	withFile(t, func(w world) {
		for _, c := range []struct {
			inFile   string
			inBucket bool
			classes  string
			refusal  string
		}{
			{"null", false, "buckets postgres", ""},
			{"null", false, "buckets volumes", "volumes is not a class"},
			{"null", true, "buckets", "an earlier up had protected: true"},
			{"false", true, "buckets", ""},
			{"true", false, "buckets", "says protected: true"},
			{"true", true, "", ""},
		} {
			w.Patch("protected: " + c.inFile)
			w.Must(w.Bucket().Protect(w.Context(), c.inBucket))

			err := w.planError(Options{DeleteData: strings.Fields(c.classes)})
			if c.refusal != "" {
				w.WantError(err, outcome.Refused, c.refusal)
			} else if err != nil {
				w.Errorf("%+v: want no error, got %v", c, err)
			}
		}

		w.Patch("protected: null")
		w.Faults(`{path: "~^/staging-own", status: 403}`)
		if err := permitData(w.Context(), w.Open().Session, deleteBuckets.DeleteData); err == nil {
			w.Error("want an error if the protection cannot be read")
		}
	})
}

func TestDataIsDeletedOnlyWithItsClassAndTheEstatesName(t *testing.T) {
	withEstate(t, func(w world) {
		w.WantNo("type staging", w.User.Heard())
		w.Patch("services: null")
		w.up(Options{DeleteData: []string{blueprint.DataPostgres}})
		w.Want("delete bucket/shop-uploads", changesIn(w.plan(deleteBuckets))...)

		w.up(deleteBuckets)
		w.Want("type staging: This applies the plan, and permanently deletes", w.User.Heard())
		w.Want("--delete-data buckets --confirm staging", w.User.Heard())
		w.WantNo("shop-uploads", changesIn(w.plan(deleteBuckets))...)
	}, "services: {buckets: [{name: shop-uploads}]}")
}

// A node that does not answer cannot name its user volumes, so the file decides.
func TestDeadWorkerNeedsTheClassOnlyIfTheFileGivesItVolumes(t *testing.T) {
	withEstate(t, func(w world) {
		id := w.look().Live.Steps[blueprint.ID(blueprint.KindServer, "staging-web-2")].CloudID
		w.Scaleway(http.MethodPost, "/instance/v1/zones/fr-par-1/servers/"+id+"/action", `{"action": "poweroff"}`)
		time.Sleep(10 * time.Minute)
		w.Patch("pools: [{name: web, count: 1, type: PLAY2-MICRO}]")
		w.Want("delete removed-node/staging-web-2", changesIn(w.plan(Options{}))...)

		w.Write("data.yaml", "{apiVersion: v1alpha1, kind: UserVolumeConfig, name: data, volumeType: directory}")
		w.Patch("talos: {patches: {workers: [data.yaml]}}")
		w.WantError(w.planError(Options{}), outcome.Refused, "add --delete-data local")

		local := Options{DeleteData: []string{blueprint.DataLocal}}
		local.Approved = w.plan(local).ID()
		w.up(local)
		w.Want("type staging: This applies the plan, and permanently deletes data (local)", w.User.Heard())
	}, "pools: [{name: web, count: 2, type: PLAY2-MICRO}]")
}

// One edit removes a dead node and its own patch. The file and the other node of the pool then know of no volume.
func TestDeadWorkerKeepsTheVolumesOfAPatchThatHasLeft(t *testing.T) {
	withEstate(t, func(w world) {
		w.Write("data.yaml", "{apiVersion: v1alpha1, kind: UserVolumeConfig, name: data, volumeType: directory}")
		w.Patch("talos: {patches: {nodes: {staging-web-2: [data.yaml]}}}")
		w.up(Options{})
		time.Sleep(time.Minute) // Talos annotates its Node

		id := w.look().Live.Steps[blueprint.ID(blueprint.KindServer, "staging-web-2")].CloudID
		w.Scaleway(http.MethodPost, "/instance/v1/zones/fr-par-1/servers/"+id+"/action", `{"action": "poweroff"}`)
		time.Sleep(10 * time.Minute)
		w.Patch("{talos: {patches: null}, pools: [{name: web, count: 1, type: PLAY2-MICRO}]}")
		w.WantError(w.planError(Options{}), outcome.Refused, "add --delete-data local")
	}, "pools: [{name: web, count: 2, type: PLAY2-MICRO}]")
}
