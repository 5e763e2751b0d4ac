//go:build cluster || soak

package restore

import (
	"errors"
	"testing"

	"bastide/internal/backup/offsite"
	"bastide/internal/scaleway"
	"bastide/internal/store"
)

func TestCopyOfAPointWithoutATwinHasItsMoment(t *testing.T) {
	w := newDatabaseWorld(t)
	wantTwins := func(n int) {
		t.Helper()
		if all, err := (scaleway.DatabaseTwins{Cloud: w.survey.Cloud}).List(t.Context()); len(all) != n || err != nil {
			t.Fatalf("the twins are %+v: %v", all, err)
		}
	}
	copyPoint := func() error {
		_, err := offsite.Create(t.Context(), w.newRun().Session, "")
		return err
	}
	w.point()
	wantTwins(1)
	w.sql("app", "INSERT INTO records VALUES (2)")
	w.faults(`http: [{method: POST, path: "/rdb/v1/regions/*/backups/*/export", status: 403}]`)
	if copyPoint() == nil {
		t.Fatal("the copy needed no export")
	}
	wantTwins(0)
	w.faults("{}")

	ctx, lock, err := w.env.Lock(t.Context())
	must(t, err)
	if err := copyPoint(); !errors.Is(err, store.ErrBusy) {
		t.Errorf("a scratch database needs the estate's lock: %v", err)
	}
	lock.Release(ctx, nil)
	must(t, copyPoint())
	w.wantOnly("1 2")
	if r := w.restore("--from replica").Reading; !r.Rights || !r.Whole() {
		t.Errorf("%q", r.Lines())
	}
	w.wantOnly("1")
	wantTwins(0) // the undo has none
}
