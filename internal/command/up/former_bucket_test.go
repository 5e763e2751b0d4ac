package up

import (
	"testing"

	"bastide/internal/command/backup/restorepoint"
	"bastide/internal/outcome"
	"bastide/test/dataloss/estatetest"
)

func TestAFormerBucketIsGivenUpOnlyOnPurpose(t *testing.T) {
	const loss = "all restore points and snapshots of etcd in staging-own"
	withEstate(t, func(w world) {
		_, err := restorepoint.Create(w.Context(), w.Open())
		w.Must(err)
		former := w.Bucket()

		w.Patch("store: {bucket: staging-new}")
		w.WantError(w.planError(Options{}), outcome.Refused, "write staging-own as store.bucket")
		w.Want(loss, changesIn(w.plan(deleteBuckets))...)

		w.Must(former.Protect(w.Context(), true))
		w.WantError(w.upError(deleteBuckets), outcome.Refused, "its bucket staging-own says so")

		w.Patch("protected: false")
		w.Want(loss, changesIn(w.plan(deleteBuckets))...)

		w.Patch("services: {buckets: [{name: staging-own}]}")
		w.WantError(w.planError(deleteBuckets), outcome.Refused, "cannot become one of services.buckets")
	}, estatetest.Backups)
}
