//go:build cluster || soak

package restore

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"regexp"
	"testing"

	"bastide/internal/backup/offsite"
	"bastide/internal/command/backup/check"
	"bastide/internal/outcome"
	"bastide/internal/store"
)

// checkEnds checks the newest point or copy, and returns what the bucket remembers then.
func (w *databaseWorld) checkEnds(of check.Target, code outcome.Code, pattern string) store.Checks {
	w.Helper()
	e := w.newRun()
	r, err := check.Run(w.Context(), e, of, "")
	err = cmp.Or(err, r.Err())
	if e.Wrote() {
		err = outcome.Begun(err)
	}
	said := fmt.Sprintf("%s\n%v", r.Text(), err)
	w.Log(said)
	if outcome.CodeOf(err) != code || !regexp.MustCompile("(?s)"+pattern).MatchString(said) {
		w.Fatalf("exit code %d, want %d and %s", outcome.CodeOf(err), code, pattern)
	}
	w.wantOnly("1")
	record, err := w.bucket().Checks(w.Context(), of.Record)
	must(w.T, err)
	return record
}

func TestBackupChecksFindADumpThatDoesNotLoad(t *testing.T) {
	w := newDatabaseWorld(t)
	w.checkEnds(check.Points, outcome.Refused, "there is no restore point")
	w.sql("app", badFunction+badIndex)
	bad := w.point()
	w.faults("disprove: [restore-error]")
	w.checkEnds(check.Points, outcome.Failed, "proved: the snapshot of etcd.*failed: the dump of app.*public.searched.*backup create")
	w.faults("{}")
	for range 2 { // the first breaks the point
		if record := w.checkEnds(check.Points, outcome.Failed, "Scaleway reports an error"); record.Failed.Point != bad.ID {
			t.Errorf("%+v", record)
		}
	}
	w.sql("app", "DROP TABLE words")
	good := w.point()
	w.sql("app", "CREATE TABLE later AS SELECT 7")
	if record := w.checkEnds(check.Points, outcome.Done, "it loads, has 1 table"); record.Failed.Point != "" || record.Passed.Point != good.ID {
		t.Errorf("%+v", record)
	}
	w.want("app", "TABLE later", "7")
}

func TestBackupChecksGiveNoVerdictWithoutAProof(t *testing.T) {
	w := newDatabaseWorld(t)
	p := w.point()
	w.faults(`http: [{method: GET, path: "/rdb/v1/regions/*/instances/*/metrics", status: 200,
  body: {timeseries: [{name: disk_usage_percent, points: [["2026-12-29T00:01:00Z", 95]]}]}}]`)
	w.checkEnds(check.Points, outcome.Refused, "raise services.postgres.volume.size")
	w.faults(refusedLoad)
	if record := w.checkEnds(check.Points, outcome.Unknown, "not checked: the dump"); record.Last.Point != "" || record.Aborted.IsZero() {
		t.Errorf("%+v", record)
	}
	w.faults("{}")
	p.Databases[0].Catalog = "" // as in format 4
	must(t, w.bucket().KeepPoint(t.Context(), p.Point))
	record := w.checkEnds(check.Points, outcome.Unknown, "does not list its tables")
	if record.Last.Point != p.ID || record.Passed.Point != "" || record.Failed.Point != "" {
		t.Errorf("%+v", record)
	}
}

func TestBackupChecksReadTheBytesOfACopy(t *testing.T) {
	w := newDatabaseWorld(t)
	p := w.point()
	_, err := offsite.Create(t.Context(), w.newRun().Session, "")
	must(t, err)
	w.checkEnds(check.Copies, outcome.Done, "all bytes decrypt.*it loads")
	replica, err := w.env.ReplicaStore()
	must(t, err)
	copies := store.PointCopies{Store: replica}
	part, _, err := copies.Part(t.Context(), p.ID, "database-app.dump")
	must(t, err)
	var file bytes.Buffer
	must(t, copies.Download(t.Context(), p.ID, part, &file))
	file.Bytes()[file.Len()-1] ^= 1
	_, err = copies.Upload(t.Context(), p.ID, part.Name, func(to io.Writer) error {
		_, err := file.WriteTo(to)
		return err
	})
	must(t, err)
	if record := w.checkEnds(check.Copies, outcome.Failed, "failed: the files.*does not decrypt.*backup copy"); record.Failed.Point != p.ID {
		t.Errorf("%+v", record)
	}
}
