package session_test

import (
	"testing"

	"bastide/internal/command/backup/restorepoint"
	"bastide/internal/outcome"
	"bastide/internal/session"
	"bastide/internal/store/restores"
	"bastide/internal/talos"
	"bastide/test/dataloss/estatetest"
)

func TestABucketWithBackupsIsTheFormerOneUntilTheEstateHasMoved(t *testing.T) {
	withEstate(t, func(w world) {
		want := func(refused bool, when string, r session.Request) {
			s := w.Open()
			v, err := s.Resources(w.Context(), r)
			w.Must(err)

			err = s.RefuseNewBucket(w.Context(), v, session.AskPlanToMove)
			if refused {
				w.WantError(err, outcome.Refused, "from staging-own to staging-new")
			} else if err != nil {
				w.Errorf("%s: want no error, got %v", when, err)
			}
		}
		restore := session.Request{Recovery: &talos.Recovery{}}

		before := w.Open()
		w.Patch("store: {bucket: staging-new}")
		want(false, "without backups", session.Request{})

		_, err := restorepoint.Create(w.Context(), before)
		w.Must(err)
		want(true, "with backups", session.Request{})
		want(true, "for a restore", restore)

		created := w.Bucket()
		want(true, "the new bucket exists", session.Request{})
		want(false, "for a restore in the new bucket", restore)

		entry := restores.ForCluster("token")
		entry.UseSnapshot(restores.Source{Snapshot: "20270104T090000Z"})
		w.Must(restores.Write(w.Context(), created, entry))
		want(false, "that restore is unfinished", session.Request{})
	}, estatetest.Backups)
}
