package repair

import (
	"net/http"
	"net/http/httptest"
	"reflect"
	"testing"
	"time"

	"bastide/internal/kube"
)

// The ConfigMap is the one that the second release wrote when it rebooted a dead worker and then replaced it.
func TestStoredRepairsOpen(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/api/v1/namespaces/kube-system/configmaps/bastide-repairs" {
			t.Errorf("the repairs are not at %s", r.URL)
		}
		http.ServeFile(w, r, "../../../../test/compat/testdata/format2/repairs.json")
	}))
	defer server.Close()
	api, err := kube.New(server.URL, http.DefaultTransport, time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	defer api.Close()
	records, err := readRecords(t.Context(), api)
	if err != nil {
		t.Fatal(err)
	}

	const dead = "98d37537-e90b-4c7a-a090-13532eb23855"
	outage := time.Date(2026, 12, 27, 1, 11, 48, 0, time.UTC)
	reboot := Attempt{Server: dead, Outage: outage, At: time.Date(2026, 12, 27, 1, 12, 33, 163279784, time.UTC), Done: true}
	replacement := Attempt{Server: dead, Outage: outage, At: time.Date(2026, 12, 27, 1, 13, 47, 204344000, time.UTC), Done: true,
		UID:   "1c5e6cdd-90b8-4108-ad46-38f399cda88b",
		Parts: []string{"6bda8f4b-1f3f-4b8c-9529-32f7c83802c3", dead, "a43723c4-3ec5-43b2-abac-61a4e2db8ba5"}}
	got := records["kept-web-1"]
	if len(records) != 1 || !reflect.DeepEqual(got.Reboot, reboot) || !reflect.DeepEqual(got.Replacement, replacement) {
		t.Errorf("the records are %+v, want only kept-web-1 with %+v and %+v", records, reboot, replacement)
	}
}
