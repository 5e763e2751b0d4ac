package up

import (
	"strings"
	"testing"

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
