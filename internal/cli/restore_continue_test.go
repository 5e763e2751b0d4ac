package cli_test

import (
	"context"
	"net/http"
	"strings"
	"testing"
	"time"

	"bastide/internal/outcome"
	"bastide/internal/store"
	"bastide/internal/store/restores"
	"bastide/test/dataloss/estatetest"
)

func TestPrintedCommandsOnlyContinueTheRestoreOfAPart(t *testing.T) {
	estatetest.Run(t, func(w *estatetest.World) {
		l := newLive(w)
		from := restores.Source{Point: l.point}

		for _, entry := range []restores.Entry{
			restores.ForNamespace("shop", from),
			restores.ForClaims("shop", []string{"data"}, from),
			restores.ForClaims("shop", []string{"data"}, from).Into("seed", "copy"),
			restores.ForDatabase(store.PointDatabase{Name: "app"}, from),
		} {
			w.Must(restores.Write(w.Context(), w.Bucket(), entry))
			_, status := l.run("status", l.env)
			refusal := l.want(outcome.Refused, "needs it", "backup", "delete", l.env, l.point, "--yes")
			printed := [][]string{l.printed("finish that restore with `", refusal),
				l.printed("do: run `", status[strings.Index(status, "is running or was interrupted"):])}

			// A later restore of the same part has chosen other data.
			entry.Point = "2020-01-01T00:00:00Z"
			w.Must(restores.Write(w.Context(), w.Bucket(), entry))
			l.refusesAll(printed, "the unfinished restore of "+entry.Name()+" uses other data")

			w.Must(restores.Remove(w.Context(), w.Bucket(), entry))
			l.refusesAll(printed, "no restore of "+entry.Name()+" is unfinished")
		}
	}, estatetest.Backups, estatetest.Database)
}

// refusesAll expects that each command refuses, and changes nothing.
func (l *live) refusesAll(commands [][]string, why string) {
	l.Helper()
	before := len(l.changes())

	for _, command := range commands {
		l.want(outcome.Refused, why, append(command, "--confirm", "staging")...)
	}
	if changed := l.changes()[before:]; len(changed) > 0 {
		l.Errorf("%q changed %v", commands, changed)
	}
}

// interruptWhenStuck runs a command, and interrupts it when it waits. The test's fake time passes only then.
func (l *live) interruptWhenStuck(args ...string) string {
	l.Helper()
	ctx, cancel := context.WithCancel(l.Context())
	defer cancel()
	defer time.AfterFunc(10*time.Second, cancel).Stop()

	code, text := execute(ctx, l.T, args...)
	l.Cluster.HangUp()
	if code != outcome.Interrupted {
		l.Fatalf("bastide %s was not interrupted: exit code %d:\n%s", strings.Join(args, " "), code, text)
	}
	return text
}

func TestResumeCommandOfANamespaceWorksOnce(t *testing.T) {
	estatetest.Run(t, func(w *estatetest.World) {
		const settings = "/api/v1/namespaces/shop/configmaps"
		l := newLive(w)
		w.Kubernetes(http.MethodPost, "/api/v1/namespaces", `{"metadata": {"name": "shop"}}`)
		w.Kubernetes(http.MethodPost, settings, `{"metadata": {"name": "settings"}}`)
		time.Sleep(time.Minute) // the ID of a snapshot is a time
		l.want(outcome.Done, "", "etcd", "snapshot", l.env)
		w.Kubernetes(http.MethodDelete, settings+"/settings", "")

		// The etcd snapshot at the end hangs, so the second run has nothing else left to do.
		w.Faults(`{method: PUT, path: "~[.]snap[.]", hang: true}`, `{method: POST, path: "~[.]snap[.]", hang: true}`)
		resume := []string{"restore", l.env, "--namespace", "shop", "--yes"}
		for range 2 {
			resume = append(l.printed("resume: ", l.interruptWhenStuck(resume...)), "--yes")
		}

		w.Faults()
		l.want(outcome.Done, "", resume...)
		w.Want("settings", w.Kubernetes(http.MethodGet, settings, ""))

		w.Kubernetes(http.MethodDelete, settings+"/settings", "")
		l.refusesAll([][]string{resume}, "no restore of the namespace shop is unfinished")
		w.WantNo("settings", w.Kubernetes(http.MethodGet, settings, ""))
	}, estatetest.Backups)
}

func TestARestoreThatIsNotRecordedPrintsNoResumeCommand(t *testing.T) {
	estatetest.Run(t, func(w *estatetest.World) {
		l := newLive(w)
		w.Faults(`{method: PUT, path: "~restore[.]json", hang: true}`)

		text := l.interruptWhenStuck("restore", l.env, "--point", l.point, "--confirm", "staging")
		w.WantNo("resume: ", text)

		text = l.interruptWhenStuck("restore", l.env, "--point", l.point, "--confirm", "staging", "--output", "json")
		w.Want(`"resume":"bastide restore `, text)
	}, estatetest.Backups)
}
