package addons

import (
	"net/http"
	"net/http/httptest"
	"reflect"
	"testing"
	"time"

	"bastide/internal/addons/object"
	"bastide/internal/kube"
)

// The inventories are those that the first release wrote into a cluster.
func TestStoredInventoriesOpen(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/api/v1/namespaces/kube-system/configmaps" || r.URL.Query().Get("labelSelector") != "app.kubernetes.io/managed-by=bastide" {
			t.Errorf("the inventories are not at %s", r.URL)
		}
		http.ServeFile(w, r, "../../test/compat/testdata/format1/inventory.json")
	}))
	defer server.Close()
	api, err := kube.New(server.URL, http.DefaultTransport, time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	defer api.Close()
	got, err := readInventories(t.Context(), api)
	if err != nil {
		t.Fatal(err)
	}
	const system, rbac = "kube-system", "rbac.authorization.k8s.io/v1"
	want := inventories{
		"backup": {objects: []object.Ref{object.NewRef("v1", "Secret", system, "scaleway-backup"),
			object.NewRef("talos.dev/v1alpha1", "ServiceAccount", system, "etcd-backup"),
			object.NewRef("batch/v1", "CronJob", system, "etcd-backup")}},
		"hello": {objects: []object.Ref{object.NewRef("v1", "ConfigMap", "team", "hello")}},
		"kubelet-certificates": {objects: []object.Ref{object.NewRef("v1", "ServiceAccount", system, "kubelet-certificates"),
			object.NewRef(rbac, "ClusterRole", "", "bastide:kubelet-certificates"),
			object.NewRef(rbac, "ClusterRoleBinding", "", "bastide:kubelet-certificates"),
			object.NewRef("apps/v1", "Deployment", system, "kubelet-certificates")}},
		"team": {objects: []object.Ref{object.NewRef("v1", "Namespace", "", "team"),
			object.NewRef("v1", "ServiceAccount", "team", "deployer")}},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("the inventories are %+v, want %+v", got, want)
	}
}
