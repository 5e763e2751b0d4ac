package addons

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"reflect"
	"testing"
	"time"

	"bastide/internal/kube"
)

// The eighth release wrote the ConfigMap before its destroy deleted a Service.
func TestStoredDestroyRecordIsRead(t *testing.T) {
	configMap, err := os.ReadFile("../../test/compat/testdata/format8/cluster/destroy.json")
	if err != nil {
		t.Fatal(err)
	}

	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		_, _ = fmt.Fprintf(w, `{"items":[%s]}`, configMap)
	}))
	defer server.Close()
	api, err := kube.New(server.URL, http.DefaultTransport, time.Hour)
	if err != nil {
		t.Fatal(err)
	}
	defer api.Close()

	got, err := readDestroyRecord(t.Context(), api)

	want := destroyRecord{Services: []string{"shop/front"},
		Snapshot: LastSnapshot{ID: "2027-01-08T16:00:00Z", File: "kept/last-snapshot-20270108T160000Z.snap.zst.age"}}
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("the record is %+v (%v), want %+v", got, err, want)
	}
}
