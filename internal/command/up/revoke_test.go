package up

import (
	"context"
	"errors"
	"net"
	"net/http"
	"path/filepath"
	"testing"

	"bastide/internal/outcome"
	"bastide/internal/session"
	"bastide/internal/vault"
)

const stillHasAccess = "might still have access that the file revokes: ada"

// withLeaver gives a test an estate in which ada has rights that the file no longer grants.
func withLeaver(t *testing.T, role string, test func(world)) {
	withEstate(t, func(w world) {
		w.RecordHostKey()
		w.OnlyPerson("ada", role)
		w.up(Options{})
		w.WantNo("Take rights away", w.User.Heard())

		w.Patch("people: null")
		test(w)
	})
}

func (w world) wantRights(sshKey, binding bool) {
	w.Helper()
	w.WantIf(binding, "bastide:person:ada", w.Kubernetes(http.MethodGet, "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings", ""))

	keys := w.Scaleway(http.MethodGet, "/iam/v1alpha1/ssh-keys", "")
	w.WantIf(sshKey, `"total_count":3`, keys) // the other two belong to the file's admin and to the test
}

func TestRightsAreRevokedEvenIfTheRestOfThePlanFails(t *testing.T) {
	withLeaver(t, "reader", func(w world) {
		w.decline(Options{})
		w.Want("confirm: Take rights away from ada", w.User.Heard())
		w.Want(stillHasAccess, w.User.Heard())
		w.wantRights(true, true)

		w.Write("shop.yaml", "{apiVersion: v1, kind: Secret, metadata: {name: shop, namespace: default}, stringData: {token: '${TOKEN}'}}")
		w.Patch("{secrets: {values: {TOKEN: {}}}, addons: {manifests: [{name: shop, files: [shop.yaml]}]}}")
		w.WantError(w.upError(Options{}), outcome.Refused, "TOKEN")
		w.WantNo(stillHasAccess, w.User.Heard())
		w.wantRights(false, false)
	})
}

func TestARevocationContinuesWhenKubernetesIsBack(t *testing.T) {
	withLeaver(t, "reader", func(w world) {
		session.PrivateNetwork = func(context.Context, string, string) (net.Conn, error) { return nil, errors.New("no route") }
		if err := w.upError(Options{}); err == nil {
			w.Error("want an error without the nodes")
		}
		w.Want("could not take away rights in Kubernetes yet", w.User.Heard())
		w.Want(stillHasAccess, w.User.Heard())
		w.wantRights(false, true)

		w.Faults(`{path: "~^/instance/", status: 403}`)
		if err := w.upError(Options{}); err == nil {
			w.Error("want an error without Scaleway")
		}
		w.Want(stillHasAccess, w.User.Heard())

		w.Faults()
		session.PrivateNetwork = w.Cluster.Dial
		w.up(Options{})
		w.WantNo(stillHasAccess, w.User.Heard())
		w.wantRights(false, false)
		w.wantNothingToDo()
	})
}

func TestARemovedAdminCannotOpenTheBundle(t *testing.T) {
	withLeaver(t, "admin", func(w world) {
		w.up(Options{})
		w.Want("confirm: Take rights away from ada", w.User.Heard())

		w.Setenv(vault.IdentityVariable, filepath.Join(w.Dir, "ada.identity"))
		if _, err := w.Open().Bundle(); err == nil {
			w.Error("want an error for ada's age key")
		}
	})
}
