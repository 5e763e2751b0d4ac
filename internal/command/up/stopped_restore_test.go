package up

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"testing"

	"bastide/internal/operation"
	"bastide/internal/store"
	"bastide/internal/store/restores"
	"bastide/test/dataloss/estatetest"
)

const point = "20270104T090000Z"

// at advances the restore of a database or of etcd to a step.
func (w world) at(step restores.Step, e restores.Entry) restores.Entry {
	w.Helper()
	if step >= restores.Replacing {
		w.Must(e.BeginReplacing())
	}
	if step >= restores.Emptied && !e.OfCluster() {
		w.Must(e.MarkEmptied())
	}
	if step >= restores.Replaced {
		w.Must(e.MarkReplaced())
	}
	return e
}

// wantEnd expects a line about a restore in the plan, and that up removes its entry. Without a line, it expects that up
// keeps the entry, and says once how to continue.
func (w world) wantEnd(e restores.Entry, line string) {
	w.Helper()
	bucket := w.Bucket()
	w.Must(restores.Write(w.Context(), bucket, e))
	ends := line != ""
	w.WantIf(ends, cmp.Or(line, "interrupted restore"), changesIn(w.plan(Options{}))...)

	pending := strings.Join(w.up(Options{}).Pending, "\n")
	w.WantIf(ends, "End the interrupted restore?", w.User.Heard())
	if !ends && strings.Count(pending, e.Resume().String()) != 1 {
		w.Errorf("want %q once in:\n%s", e.Resume(), pending)
	}

	record, err := restores.Read(w.Context(), bucket)
	w.Must(err)
	if removed := len(record.Unfinished()) == 0; removed != ends {
		w.Errorf("%s, %s: the entry is removed: %t, want %t", e.Name(), e.Step(), removed, ends)
	}
	w.Must(restores.Remove(w.Context(), bucket, e))
}

func TestUpEndsTheRestoreOfADatabaseUnlessItIsHalfDone(t *testing.T) {
	database := func(name string) restores.Entry {
		return restores.ForDatabase(store.PointDatabase{Name: name}, restores.Source{Point: point})
	}

	withEstate(t, func(w world) {
		w.Patch(estatetest.Database)
		w.wantEnd(w.at(restores.Preparing, database("app")), "app, which stays as it is")
		w.wantEnd(w.at(restores.Emptied, database("app")), "")
		w.wantEnd(w.at(restores.Replaced, database("app")), "up finishes the interrupted restore of the database app")
		w.wantEnd(w.at(restores.Replaced, database("unlisted")), "")
		w.wantEnd(w.at(restores.Emptied, database("deleted")), "deleted, which stays as it is")

		w.deleteDatabase("app")
		w.wantEnd(w.at(restores.Emptied, database("app")), "")
		w.wantEnd(w.at(restores.Replaced, database("app")), "app, which stays as it is")

		w.Must(w.Bucket().SetScratch(w.Context(), store.ScratchDatabase{Name: "bastide_trial"}))
		w.Want("up deletes the scratch database bastide_trial", changesIn(w.plan(Options{}))...)
	}, estatetest.Database, "services: {postgres: {databases: [app, unlisted]}}")
}

func TestUpEndsTheRestoreOfANamespaceUnlessItHasBegun(t *testing.T) {
	withEstate(t, func(w world) {
		from := restores.Source{Point: point}
		w.Kubernetes(http.MethodPost, "/api/v1/namespaces",
			`{"metadata": {"name": "begun", "annotations": {"bastide/restoring": "{\"snapshot\": \"one\"}"}}}`)

		w.wantEnd(restores.ForNamespace("begun", from), "")
		w.wantEnd(restores.ForNamespace("shop", from), "shop, which stays as it is")
		w.wantEnd(restores.ForClaims("begun", []string{"data"}, from), "and keeps all volumes")

		if snapshots, err := w.Bucket().Snapshots(w.Context()); err != nil || len(snapshots) == 0 {
			w.Errorf("want an etcd snapshot that knows the claims' volumes, got %v, %v", snapshots, err)
		}
	}, estatetest.Backups)
}

func TestUpEndsTheRestoreOfTheClusterIfEtcdWorksOrIsGivenUp(t *testing.T) {
	const abandoned = "the cluster keeps its current data"
	withEstate(t, func(w world) {
		entry := restores.ForCluster("token")
		entry.UseSnapshot(restores.Source{Snapshot: point})
		w.wantEnd(w.at(restores.Preparing, entry), abandoned)
		w.WantNo("was a rebuild", w.User.Heard())
		w.wantEnd(w.at(restores.Replaced, entry), "up finishes the interrupted restore")
		w.Want("no longer has the mark of that restore", w.User.Heard())
		w.WantNo("the state before the restore", w.User.Heard())
		if snapshots, err := w.Bucket().Snapshots(w.Context()); err != nil || len(snapshots) != 1 {
			w.Errorf("want one etcd snapshot, for the restore that has replaced the data, got %v, %v", snapshots, err)
		}
	})

	withEstate(t, func(w world) {
		entry := restores.ForCluster("token")
		entry.UseSnapshot(restores.Source{Snapshot: point})
		w.Cluster.LoseEtcd()
		w.Must(restores.Write(w.Context(), w.Bucket(), w.at(restores.Replaced, entry)))
		w.WantNo("interrupted restore", changesIn(w.plan(Options{}))...)
		w.Want(abandoned, changesIn(w.plan(Options{NewCluster: true}))...)
	})
}

func TestUpNamesTheLostVolumesOfARestoreThatItEnds(t *testing.T) {
	const lost = "the claim shop/data has lost its volume"
	withEstate(t, func(w world) {
		w.Kubernetes(http.MethodPost, "/api/v1/namespaces", `{"metadata": {"name": "shop"}}`)

		var claim struct{ Metadata struct{ UID string } }
		w.Must(json.Unmarshal([]byte(w.Kubernetes(http.MethodPost, "/api/v1/namespaces/shop/persistentvolumeclaims",
			`{"metadata": {"name": "data"}, "spec": {"volumeName": "gone"}, "status": {"phase": "Bound"}}`)), &claim))
		w.Kubernetes(http.MethodPost, "/api/v1/persistentvolumes", `{"metadata": {"name": "gone"}, "status": {"phase": "Bound"},
			"spec": {"claimRef": {"namespace": "shop", "name": "data", "uid": "`+claim.Metadata.UID+`"},
			"csi": {"driver": "csi.scaleway.com", "volumeHandle": "fr-par-1/22222222-2222-4222-8222-222222222222"}}}`)

		for _, step := range []restores.Step{restores.Replacing, restores.Replaced} {
			entry := restores.ForCluster("token")
			entry.UseSnapshot(restores.Source{Snapshot: point})
			w.Must(restores.Write(w.Context(), w.Bucket(), w.at(step, entry)))

			skipped := w.up(Options{}).Skipped
			w.Want(lost, skipped...)
			w.Want("run `bastide status ENV`", skipped...) // no restore point has its data
		}
	}, estatetest.Backups)
}

func TestOnlyFailedStepsStopTheWorkOnRestores(t *testing.T) {
	for failing, want := range map[string]string{
		"first": "first",
		"steps": "first start steps stop",
		"one":   "first start steps stop one two",
	} {
		var done []string
		work := func(name string) func(context.Context) error {
			return func(context.Context) error {
				done = append(done, name)
				if name == failing {
					return errors.New(name)
				}
				return nil
			}
		}

		r := &stoppedRestores{first: work("first"), work: []func(context.Context) error{work("one"), work("two")}}
		r.during = func(context.Context) func() {
			done = append(done, "start")
			return func() { done = append(done, "stop") }
		}
		steps := work("steps")
		p := &operation.Proposal{Apply: func(ctx context.Context, _ operation.Report) error { return steps(ctx) }}
		r.addTo(p)

		if err := p.Apply(t.Context(), nil); err == nil || strings.Join(done, " ") != want {
			t.Errorf("%s fails: got %q and %v, want %q and its error", failing, done, err, want)
		}
	}
}
