package cnpg

import (
	"encoding/json"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"bastide/internal/kube"
)

const (
	withStore  = `{"backup": {"barmanObjectStore": {"serverName": "first"}}}`
	withPlugin = `{"plugins": [{"name": "other"}, {"name": "` + barmanPlugin + `", "parameters": {"serverName": "first"}}]}`
	withOther  = `{"plugins": [{"name": "pgbackrest", "isWALArchiver": true}]}`
)

func databaseText(spec string) string {
	return `{"apiVersion": "postgresql.cnpg.io/v1", "kind": "Cluster", "metadata": {"namespace": "shop", "name": "pg"},
		"spec": ` + spec + `, "status": {"currentPrimary": "pg-1", "targetPrimary": "pg-1"}}`
}

func parse(t *testing.T, text string) *kube.Object {
	t.Helper()
	o := &kube.Object{}
	if err := o.UnmarshalJSON([]byte(text)); err != nil {
		t.Fatal(err)
	}
	return o
}

func TestOnlyAnArchivingDatabaseWithRestoredClaimsIsStoredFenced(t *testing.T) {
	for _, c := range []struct {
		spec, claim string
		want        bool
	}{
		{withStore, "shop/pg-1", true},
		{withPlugin, "shop/pg-2-wal", true},
		{withOther, "shop/pg-1", true},
		{withStore, "blog/pg-1", false},
		{withStore, "shop/pg-1-1", false},
		{`{"backup": {"volumeSnapshot": {}}}`, "shop/pg-1", false},
		{`{"plugins": [{"name": "pgbackrest", "isWALArchiver": true, "enabled": false}]}`, "shop/pg-1", false},
	} {
		warned := false
		stored, err := Restored{c.claim: true}.PrepareStored([]byte(databaseText(c.spec)), func(string) { warned = true })
		if err != nil {
			t.Fatal(err)
		}

		have := parse(t, string(stored)).GetAnnotations()
		fenced := have[fenceAnnotation] == `["*"]` && have[loopAnnotation] == "disabled"
		if fenced != c.want || warned != c.want {
			t.Errorf("%s with %s became %s, want fenced: %t", c.spec, c.claim, stored, c.want)
		}
	}
}

func TestAnOlderStandbyAloneNeedsNoFence(t *testing.T) {
	d := Database{Object: parse(t, databaseText(withStore))}
	for instance, want := range map[string]bool{"pg-1": true, "pg-2": false} {
		claim := &metav1.ObjectMeta{Labels: map[string]string{clusterLabel: "pg", instanceLabel: instance, contentLabel: data}}
		if d.NeedsFence([]metav1.Object{claim}) != want {
			t.Errorf("%s should need a fence: %t", instance, want)
		}
	}
}

func TestTheFenceIsLiftedOnlyAfterTheUnusedName(t *testing.T) {
	for spec, pointer := range map[string]string{
		withStore: "/spec/backup/barmanObjectStore/serverName", withPlugin: "/spec/plugins/1/parameters/serverName",
	} {
		o := parse(t, databaseText(spec))
		markFenced(o)
		marks := o.GetAnnotations()

		// The second name is that of a manifest which is newer than the etcd snapshot.
		for name, want := range map[string]string{"first": pointer, "second": pointer, marks[archiveAnnotation]: "fencedInstances-"} {
			renamed := parse(t, databaseText(strings.Replace(spec, "first", name, 1)))
			renamed.SetAnnotations(marks)
			if next := nextStep(renamed); !strings.Contains(next.Command.String(), want) {
				t.Errorf("with %s, the advice is %q, want %s", name, next, want)
			}
		}
	}

	unknown := parse(t, databaseText(withOther))
	markFenced(unknown)
	if next := nextStep(unknown); next.Command != nil || !strings.Contains(next.Text, "pgbackrest an empty archive") {
		t.Errorf("the advice for an unknown plugin is %q", next)
	}
}

// serve returns a client of an API server that has one database, and merges patches of its annotations.
func serve(t *testing.T, o *kube.Object) *kube.Client {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		var change struct {
			Metadata struct{ Annotations map[string]*string }
		}
		_ = json.NewDecoder(r.Body).Decode(&change) // a GET has no body

		have := map[string]string{}
		for key, value := range o.GetAnnotations() {
			have[key] = value
		}
		for key, value := range change.Metadata.Annotations {
			delete(have, key)
			if value != nil {
				have[key] = *value
			}
		}
		o.SetAnnotations(have)

		answer, _ := json.Marshal(o.Object)
		text := string(answer)
		switch {
		case strings.HasSuffix(r.URL.Path, "/v1"):
			_, _ = io.WriteString(w, `{"resources": [{"name": "clusters", "kind": "Cluster", "namespaced": true}]}`)
		case strings.HasSuffix(r.URL.Path, "/clusters"):
			_, _ = io.WriteString(w, `{"items": [`+text+`]}`)
		default:
			_, _ = io.WriteString(w, text)
		}
	}))
	t.Cleanup(server.Close)

	api, err := kube.New(server.URL, server.Client().Transport, time.Minute)
	if err != nil {
		t.Fatal(err)
	}
	return api
}

func TestARestoreDoesNotResumeTheOperatorOfAFencedDatabase(t *testing.T) {
	live := parse(t, databaseText(withStore))
	d := Sequence{Database: Database{live.DeepCopy(), serve(t, live), "test"}}
	for _, err := range []error{d.Fence(t.Context()), d.Pause(t.Context()), d.ResumeWithoutFailover(t.Context())} {
		if err != nil {
			t.Fatal(err)
		}
	}

	fenced, err := ListFenced(t.Context(), d.api, "")
	if err != nil || len(fenced) != 1 || fenced[0].Title != "shop/pg" {
		t.Errorf("the fenced databases are %v (%v)", fenced, err)
	}
	if have := live.GetAnnotations(); have[loopAnnotation] != "disabled" || (Database{Object: live}).Paused() {
		t.Errorf("the annotations are %v, want a paused operator and no work for a later run", have)
	}
}

func TestTheFenceIsNotLiftedBeforeTheElection(t *testing.T) {
	o := parse(t, databaseText(withStore))
	markFenced(o)
	markPaused(o)

	if next := nextStep(o); strings.Contains(next.Text, "kubectl") || !strings.Contains(next.Text, "continue that first") {
		t.Errorf("the advice is %q, want to continue the restore", next.Text)
	}
}
