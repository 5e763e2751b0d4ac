package restore

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	core "k8s.io/api/core/v1"

	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/session"
	"bastide/internal/store"
	"bastide/internal/store/restores"
	"bastide/internal/talos"
)

// format5 has what the fifth release stored.
const format5 = "../../../test/compat/testdata/format5/"

func format5JSON[T store.Restores | store.Point | core.ConfigMap](t *testing.T, name string) (value T) {
	t.Helper()
	text, err := os.ReadFile(format5 + strings.ReplaceAll(name, ":", "_"))
	must(t, err)
	must(t, json.Unmarshal(text, &value))
	return value
}

// A continued restore finds the volumes of the killed run by their names.
func TestStoredSealedRestoreNamesItsVolumes(t *testing.T) {
	const want = "kept-pvc-3fd995bb-ccc3-589f-bcc6-768441def809"
	record := format5JSON[store.Restores](t, "restores/cluster.json")
	e, err := estate.Load(format5 + "env")
	must(t, err)
	stores := pointStores{env: operation.Env{Session: &session.Session{Estate: e}}, entry: new(restores.FromStored(record).Cluster)}
	stores.point.Point = format5JSON[store.Point](t, "bucket/points/"+record.Snapshot+".json")

	got := stores.newVolumes()

	if len(got) != 1 || got[0].Name != want {
		t.Errorf("the new volumes are %+v, and the killed run created %s", got, want)
	}
}

// Only the token shows that this restore has replaced the data, and not an earlier one of the same point.
func TestStoredMarkHasTheTokenOfItsRestore(t *testing.T) {
	record := format5JSON[store.Restores](t, "restores/cluster.json")
	mark := format5JSON[core.ConfigMap](t, "restores/mark.json").Data

	if record.Token == "" || mark[talos.MarkToken] != record.Token || mark[talos.MarkSnapshot] != record.Snapshot+pointMark {
		t.Errorf("the mark has %v, want the point %s and the token %q", mark, record.Snapshot, record.Token)
	}
}
