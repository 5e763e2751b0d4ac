package workload

import (
	"math"
	"net/http"
	"net/http/httptest"
	"testing"

	"bastide/internal/kube"
)

func TestStoredDrainNoteNamesItsAgent(t *testing.T) {
	routes := http.NewServeMux()
	routes.HandleFunc("/api/v1/namespaces/kube-system/configmaps/bastide-moved",
		func(w http.ResponseWriter, call *http.Request) {
			http.ServeFile(w, call, "../../test/compat/testdata/format7/cluster/moved.json")
		})
	server := httptest.NewServer(routes)
	t.Cleanup(server.Close)

	api, err := kube.New(server.URL, server.Client().Transport, math.MaxInt64)
	if err != nil {
		t.Fatal(err)
	}

	notes, err := storedNotes(t.Context(), api)
	if err != nil {
		t.Fatal(err)
	}

	got := notes["kept-web-1"].Workloads
	if len(got) != 1 || got[0].Name != "cilium" || !got[0].Agent {
		t.Errorf("the note lists %#v, want the agent cilium", got)
	}
}
