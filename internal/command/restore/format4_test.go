package restore

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	core "k8s.io/api/core/v1"

	"bastide/internal/operation"
	"bastide/internal/store"
	"bastide/internal/store/restores"
	"bastide/internal/talos"
)

// format4 has what the fourth release stored.
const format4 = "../../../test/compat/testdata/format4/"

func storedJSON[T store.Intent | store.Point | core.ConfigMap](t *testing.T, name string) (value T) {
	t.Helper()
	text, err := os.ReadFile(format4 + strings.ReplaceAll(name, ":", "_"))
	must(t, err)
	must(t, json.Unmarshal(text, &value))
	return value
}

// A continued restore finds the volumes of the killed run by their names.
func TestStoredRestoreNamesItsVolumes(t *testing.T) {
	const want = "kept-pvc-81698d4c-b585-5b88-9736-70faa7a9f916"
	intent := storedJSON[store.Intent](t, "restores/restore-stopped.json")
	s, _ := openStored(t, format4)
	stores := pointStores{env: operation.Env{Session: s}, entry: new(restores.FromStored(store.Restores{Intent: intent}).Cluster)}
	stores.point.Point = storedJSON[store.Point](t, "bucket/points/"+intent.Snapshot+".json")
	if got := stores.newVolumes(); len(got) != 1 || got[0].Name != want {
		t.Errorf("the new volumes are %+v, and the killed run created %s", got, want)
	}
}

// If today's code looked for another mark, it would reset a control plane that has the point's data already.
func TestStoredMarkNamesItsPoint(t *testing.T) {
	want := storedJSON[store.Intent](t, "restores/restore-loaded.json").Snapshot + pointMark
	for file, finished := range map[string]bool{"mark.json": false, "mark-finished.json": true} {
		mark := storedJSON[core.ConfigMap](t, "restores/"+file)
		if mark.Namespace != talos.MarkNamespace || mark.Name != talos.MarkName {
			t.Errorf("today's code does not look for %s/%s", mark.Namespace, mark.Name)
		}
		if mark.Data[talos.MarkSnapshot] != want || (mark.Data[talos.MarkFinished] != "") != finished {
			t.Errorf("%s has %v, want %s and finished: %t", file, mark.Data, want, finished)
		}
	}
}
