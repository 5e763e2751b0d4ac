package compat

import (
	"bytes"
	"reflect"
	"slices"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/vault"
)

// The bucket and the header of the bundle each remember an admin who left, and bar him from an old checkout's file.
func TestStoredTeamIsRemembered(t *testing.T) {
	forEach(t, withLedger, func(t *testing.T, r release) {
		e, file := r.team(t)
		old, err := estate.Load(r.stored + "files/old-checkout.yaml")
		check(t, err)
		got := offers{}
		for place, ledger := range map[string]vault.Ledger{"bucket": r.open(t).Memory.Recall(nil), "header": file.Ledger()} {
			got.leaves(place, reflect.ValueOf(ledger))
			if barred := vault.KeysOf(old).Where(ledger.Bars).Names(); !slices.Equal(barred, []string{"omar"}) {
				t.Errorf("the %s bars %q, want omar", place, barred)
			}
		}
		got.includes(t, r, "team")

		applied := `"files":["` + old.Digest + `","` + e.Digest + `"]`
		if !bytes.Contains(read(t, r.stored+"bucket/team.json"), []byte(applied)) {
			t.Errorf("team.json lacks %s, so today's code does not know the files that were applied", applied)
		}
	})
}

func TestStoredRetentionOutlastsAnotherFile(t *testing.T) {
	forEach(t, withRetention, func(t *testing.T, r release) {
		memory := r.open(t).Memory
		memory.Estate.Services.Postgres.Encrypted = false // the release's default, for which it has shown the facts
		home, _ := memory.Home()

		got := offers{}
		got.add("home zone: %s", home)
		got.add("backup facts that no plan has shown: %d", len(memory.NewFacts()))
		got.add("a plan has shown the price of the points: %t", memory.PointsUnchanged())

		memory.Estate.Backup = nil // so that no rule can come from the file
		memory.Estate.Store.Replica = nil
		retention, err := memory.Retention(t.Context())
		check(t, err)

		got.leaves("retention", reflect.ValueOf(retention))
		got.includes(t, r, "retention")
	})
}
