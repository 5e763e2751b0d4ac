package deleted

import (
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"bastide/internal/command/maintain/round"
	"bastide/internal/command/status"
	"bastide/internal/command/up"
	"bastide/internal/kube/reclaim"
	"bastide/internal/store/restores"
	"bastide/internal/talos/talostest"
	"bastide/internal/tier"
	"bastide/test/dataloss/estatetest"
)

const keepForAWeek = "addons: {storage: {enabled: true, keepDeleted: 7d}}"

func TestMain(m *testing.M) {
	talostest.QuickKeys()
	os.Exit(tier.Run(m))
}

type cluster struct{ *estatetest.World }

// withDatedVolume gives a test an estate in which the volume of the claim shop/data begins to wait for a week.
func withDatedVolume(t *testing.T, test func(cluster)) {
	const claims = "/api/v1/namespaces/shop/persistentvolumeclaims"

	estatetest.Run(t, func(w *estatetest.World) {
		c := cluster{w}
		_, err := up.Run(c.Context(), c.Open(), up.Options{})
		c.Must(err)

		c.Kubernetes(http.MethodPost, "/api/v1/namespaces", `{"metadata": {"name": "shop"}}`)
		c.Kubernetes(http.MethodPost, claims, `{"metadata": {"name": "data"}}`)
		time.Sleep(time.Hour)
		c.Kubernetes(http.MethodDelete, claims+"/data", "")
		time.Sleep(time.Hour)

		r := c.read()
		c.Must(Keep(c.Context(), r))
		c.Want("done: keep 1 volume of a deleted claim (shop/data)", fmt.Sprint(r.Work))
		test(c)
	}, keepForAWeek)
}

// read begins an admin's round.
func (c cluster) read() *round.Round {
	c.Helper()
	env := c.Open()
	st, err := status.Read(c.Context(), env)
	c.Must(err)
	return &round.Round{Env: env, Status: st, Now: time.Now(), Rights: round.AllRights}
}

func (c cluster) volumeExists() bool {
	return strings.Contains(c.Kubernetes(http.MethodGet, "/api/v1/persistentvolumes", ""), "pvc-")
}

func (c cluster) wantKept(r *round.Round, when string) {
	c.Helper()
	c.Must(Expire(c.Context(), r))
	if !c.volumeExists() {
		c.Fatalf("want the volume kept %s, but it is deleted: %v", when, r.Work)
	}
}

func (c cluster) wantExpiry() {
	c.Helper()
	r := c.read()
	c.Must(Expire(c.Context(), r))
	c.Want("done: expire 1 volume of a deleted claim (shop/data)", fmt.Sprint(r.Work))
	if c.volumeExists() {
		c.Error("want the volume deleted, but it exists")
	}
}

func TestAVolumeExpiresOnlyIfTheFileAndTheClusterAgree(t *testing.T) {
	const bindings = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings"
	const binding = bindings + "/" + reclaim.PolicyName

	withDatedVolume(t, func(c cluster) {
		c.wantKept(c.read(), "within its week")
		time.Sleep(8 * day)

		c.Patch("addons: {storage: {keepDeleted: never}}")
		c.wantKept(c.read(), "by a file with keepDeleted: never")
		c.Patch("addons: {storage: {keepDeleted: 9d}}")
		c.wantKept(c.read(), "by a file with a longer period")

		c.Patch(keepForAWeek)
		c.Kubernetes(http.MethodDelete, binding, "")
		c.wantKept(c.read(), "in a cluster without keepDeleted")
		c.Kubernetes(http.MethodPost, bindings, `{"metadata": {"name": "`+reclaim.PolicyName+`", "annotations": {"bastide/keep-for": "216h"}}}`)
		c.wantKept(c.read(), "in a cluster with a longer period")

		time.Sleep(2 * day)
		c.wantExpiry()
	})
}

func TestNoVolumeExpiresDuringARestoreOrWithUnreadSafeguards(t *testing.T) {
	withDatedVolume(t, func(c cluster) {
		time.Sleep(8 * day)

		r := c.read()
		restore := restores.ForNamespace("other", restores.Source{Snapshot: "2027-01-04T09:00:00Z"})
		c.Must(restores.Write(c.Context(), c.Bucket(), restore))
		c.wantKept(r, "if a restore began after the reading")

		r = c.read()
		c.wantKept(r, "during a restore")
		c.Want("because a restore is unfinished", fmt.Sprint(r.Work))
		c.Must(restores.Remove(c.Context(), c.Bucket(), restore))

		r = c.read()
		c.Faults(`{path: "~/safeguards.json", status: 403}`)
		c.Want("did not expire 1 volume", fmt.Sprint(Expire(c.Context(), r)))

		c.Faults()
		c.wantExpiry()
	})
}

func TestDescribeTellsKeptFromExpiredAndNamesFewClaims(t *testing.T) {
	volume := reclaim.Waiting{PersistentVolume: dated("old", day, day)}
	changes := slices.Repeat([]change{{Waiting: volume}}, 6)
	changes = append(changes, change{Waiting: volume, deletes: true})

	const want = "expire 1 volume of a deleted claim (shop/data), and keep 6 volumes of deleted claims"
	if got := describe(changes); got != want {
		t.Errorf("the work is described as %q, want %q", got, want)
	}
}
