package up

import (
	"net/http"
	"testing"
	"time"

	"bastide/internal/command/backup/restorepoint"
	"bastide/internal/plan/blueprint"
	"bastide/test/dataloss/estatetest"
)

func (w world) deleteDatabase(name string) {
	w.Helper()
	instance := w.look().Live.Steps[blueprint.ID(blueprint.KindPostgres, blueprint.PostgresName("staging"))]
	w.Scaleway(http.MethodDelete, "/rdb/v1/regions/fr-par/instances/"+instance.CloudID+"/databases/"+name, "")
	time.Sleep(time.Minute)
}

func TestALostDatabaseIsNotReplacedSilently(t *testing.T) {
	const restore, unchecked = "--database app", "could not check whether data is lost"
	withEstate(t, func(w world) {
		_, err := restorepoint.Create(w.Context(), w.Open())
		w.Must(err)
		pending := w.up(Options{}).Pending
		w.WantNo(restore, pending...)
		w.WantNo(unchecked, pending...)

		w.deleteDatabase("app")
		p := w.plan(Options{})
		w.Want("create postgres-database/app\nunless you restore it, the earlier data of", changesIn(p)...)
		w.Want(restore, p.Pending...)
		w.Want(restore, w.up(Options{}).Pending...)
		w.Want(restore, w.plan(Options{}).Pending...)

		w.Faults(`{path: "~/empty-databases.json", status: 403}`)
		w.Want(unchecked, w.plan(Options{}).Pending...)
	}, estatetest.Database, estatetest.Backups, "backup: {postgres: true}")
}
