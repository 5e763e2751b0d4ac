package compat

import (
	"net/http"
	"reflect"
	"testing"

	"bastide/internal/addons"
	"bastide/internal/command/restore/namespace"
	"bastide/internal/kube"
)

// replayCluster returns a cluster with the stored holds, and with the namespace whose restore is unfinished.
func (r release) replayCluster(t *testing.T) *kube.Client {
	routes := http.NewServeMux()
	for path, file := range map[string]string{
		"/api/v1": "cluster/discovery.json",
		"/api/v1/namespaces/kube-system/configmaps": "cluster/holds.json",
		"/api/v1/namespaces/shop":                   "restores/shop.json",
	} {
		routes.HandleFunc("GET "+path, func(w http.ResponseWriter, call *http.Request) { http.ServeFile(w, call, r.stored+file) })
	}
	return serveKubernetes(t, routes)
}

func TestStoredHoldsAreRead(t *testing.T) {
	forEach(t, withHolds, func(t *testing.T, r release) {
		layer := addons.Layer{API: func() (*kube.Client, error) { return r.replayCluster(t), nil }}
		holds, err := layer.Holds(t.Context())
		check(t, err)

		got := offers{}
		got.add("holds: %d", len(holds))
		for _, h := range holds {
			got.add("%s: %s", h.AddOn, h.Backup)
		}

		got.includes(t, r, "holds")
	})
}

func TestStoredNamespaceRestoreKeepsItsVolumes(t *testing.T) {
	forEach(t, withKeptVolumes, func(t *testing.T, r release) {
		progress, err := namespace.Unfinished(t.Context(), r.replayCluster(t), "shop")
		check(t, err)

		got := offers{}
		got.leaves("progress", reflect.ValueOf(progress))
		got.includes(t, r, "namespace")
	})
}
