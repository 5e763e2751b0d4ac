package remains

import (
	"net/http"
	"os"
	"testing"
	"time"

	"bastide/internal/command/backup/restorepoint"
	"bastide/internal/command/up"
	"bastide/internal/kube/reclaim"
	"bastide/internal/outcome"
	"bastide/internal/talos/talostest"
	"bastide/internal/tier"
	"bastide/test/dataloss/estatetest"
)

func TestMain(m *testing.M) {
	talostest.QuickKeys()
	os.Exit(tier.Run(m))
}

func TestANamespaceIsListedUntilItIsErased(t *testing.T) {
	const namespace = "/api/v1/namespaces/acme"

	estatetest.Run(t, func(w *estatetest.World) {
		ctx := w.Context()
		want := func(namespace, want string) Report {
			w.Helper()
			r, err := Find(ctx, w.Open().Session, namespace)
			w.Must(err)
			if got := summary(r.Volumes); got != want {
				w.Fatalf("%s: got %+v, want %q", namespace, r.Volumes, want)
			}
			return r
		}

		_, err := up.Run(ctx, w.Open(), up.Options{})
		w.Must(err)
		w.Kubernetes(http.MethodPost, "/api/v1/namespaces", `{"metadata": {"name": "acme"}}`)
		w.Kubernetes(http.MethodPost, namespace+"/persistentvolumeclaims", `{"metadata": {"name": "data"}}`)
		time.Sleep(time.Hour)
		p, err := restorepoint.Create(ctx, w.Open())
		w.Must(err)
		want("acme", "point whole true, volume in-use true")
		want("other", "")

		w.Kubernetes(http.MethodDelete, namespace+"/persistentvolumeclaims/data", "")
		w.Kubernetes(http.MethodDelete, namespace, "")
		time.Sleep(time.Hour)
		w.Logf("%+v", want("acme", "point whole true, volume waiting true"))

		for _, path := range []string{"~/block/.*/snapshots", "~/block/.*/volumes", "~/points/"} {
			w.Faults(`{path: "` + path + `", status: 403}`)
			if r, err := Find(ctx, w.Open().Session, "acme"); err == nil {
				w.Errorf("no error although %s is unreadable: %+v", path, r)
			}
		}
		w.Faults()

		w.Must(restorepoint.Delete(ctx, w.Open(), p.ID))
		want("acme", "volume waiting true")

		v, err := w.Open().LocateAndConnect(ctx)
		w.Must(err)
		api, err := v.Cluster.Reach.Kubernetes()
		w.Must(err)
		defer api.Close()
		volumes, _, err := reclaim.List(ctx, api)
		w.Must(err)
		w.Must(reclaim.WaitingIn(volumes)[0].Discard(ctx, api))
		time.Sleep(time.Hour)
		want("acme", "")

		w.Kubernetes(http.MethodPost, "/api/v1/namespaces", `{"metadata": {"name": "acme"}}`)
		w.Kubernetes(http.MethodPost, namespace+"/persistentvolumeclaims", `{"metadata": {"name": "data"}}`)
		time.Sleep(time.Hour)
		w.Kubernetes(http.MethodDelete, namespace+"/persistentvolumeclaims/data", "")
		time.Sleep(time.Hour)
		volumes, _, err = reclaim.List(ctx, api)
		w.Must(err)
		w.Must(reclaim.WaitingIn(volumes)[0].Mark(ctx, api))
		time.Sleep(time.Hour)
		w.Kubernetes(http.MethodDelete, "/api/v1/persistentvolumes/"+volumes[0].Name, "")
		time.Sleep(time.Hour)
		want("acme", "volume orphaned false")

		_, err = Find(ctx, w.Open().Session, "")
		w.WantError(err, outcome.Refused, "is not the name of a namespace")
	}, estatetest.Backups, "addons: {storage: {keepDeleted: 7d}}")
}
