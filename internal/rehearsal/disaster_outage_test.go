package rehearsal

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"bastide/internal/estate"
)

func loadEstate(t *testing.T, dir string) *estate.Estate {
	t.Helper()
	e, err := estate.Load(dir)
	if err != nil {
		t.Fatal(err)
	}
	return e
}

const estateInZones = "../../test/e2e/testdata/estates/data-zones"

func TestAnOutageNamesTheLinesThatAFileLacks(t *testing.T) {
	for name, lines := range map[string]string{
		LoseZone:   "write store.replica and backup.volumes: true and backup.copies: {}",
		LoseRegion: "write store.replica and backup.volumes: true and backup.postgres: true and backup.copies: {}",
	} {
		e := loadEstate(t, estateInZones)
		if _, err := DisasterNamed(name, e); err != nil {
			t.Error(err)
		}
		e.Backup.Volumes = false
		e.Backup.Postgres = false
		e.Backup.Copies = nil
		e.Store.Replica = nil
		if _, err := DisasterNamed(name, e); !strings.Contains(fmt.Sprint(err), lines) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestTheEditsOfAnOutageLeaveAValidFile(t *testing.T) {
	for _, dir := range []string{estateInZones, "../../examples/private", "../../examples/public"} {
		e := loadEstate(t, dir)
		stage, err := Build(e, filepath.Join(t.TempDir(), "stage"), time.Now())
		if err != nil {
			t.Fatal(err)
		}
		if dir == estateInZones {
			o := zoneOutage(e)
			if err := o.leaveZone(t.Context(), &Play{Stage: stage}); err != nil {
				t.Fatal(err)
			}
			if e = loadEstate(t, stage.Env); !e.Lost("fr-par-3") || slices.Contains(e.NodeZones(), "fr-par-3") {
				t.Errorf("after the loss of %s, the zones are %q", o.zone, e.NodeZones())
			}
		}
		e.Store.Replica = &estate.Replica{Region: "nl-ams"}
		if err := stage.edit(outage{estate: e}.editRegion); err != nil {
			t.Fatal(err)
		}
		if moved := loadEstate(t, stage.Env); moved.Scaleway.Region != "pl-waw" || moved.BucketName() == e.BucketName() {
			t.Errorf("%s has the bucket %s in %s", dir, moved.BucketName(), moved.Home())
		}
	}
}
