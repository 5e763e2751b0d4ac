package session_test

import (
	"errors"
	"testing"

	"bastide/internal/session"
	"bastide/internal/store"
	"bastide/internal/store/restores"
	"bastide/test/dataloss/estatetest"
)

func TestADatabaseIsNeitherCreatedNorOpenedDuringItsRestore(t *testing.T) {
	withEstate(t, func(w world) {
		w.Patch("services: {postgres: {databases: [app, shop]}}")
		entry := restores.ForDatabase(store.PointDatabase{Name: "shop"}, restores.Source{Point: "20270104T090000Z"})
		withEntry := func() *session.Survey {
			w.Must(restores.Write(w.Context(), w.Bucket(), entry))
			return w.survey(session.Request{})
		}
		w.wantChanges(withEntry(), "create postgres-database/shop", "update postgres-user/app")

		w.Must(entry.BeginReplacing())
		v := withEntry()
		w.wantChanges(v)
		w.Want("the database shop and its rights stay as they are, because its restore is unfinished", v.Held...)

		w.Must(errors.Join(entry.MarkEmptied(), entry.MarkReplaced()))
		v = withEntry()
		w.wantChanges(v)
		w.WantNo("shop", v.Held...)

		w.Must(restores.Remove(w.Context(), w.Bucket(), entry))
		w.Faults(`{path: "~^/staging-own/.*restor", status: 403}`)
		v = w.survey(session.Request{})
		w.wantChanges(v)
		w.Want("a restore of it may be unfinished", v.Held...)
		w.WantNo("the database app", v.Held...)
	}, estatetest.Database)
}
