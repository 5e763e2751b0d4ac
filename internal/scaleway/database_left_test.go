package scaleway_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/scaleway/scaleway-sdk-go/api/rdb/v1"

	"bastide/internal/outcome/advice"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/price"
	"bastide/internal/scaleway"
)

// billNow returns what cost shows as the current monthly price, and the state that it has read.
func (w *upgradeWorld) billNow() (price.Amount, plan.Live) {
	w.Helper()
	inv := must(w.cloud().Inventory(w.Context()))(w)
	g := must(blueprint.Build(w.estate, inv.Booked(), []string{sshKey}))(w)
	live := inv.Live(g)
	return price.Make(g, &live, price.Table()).Have.Month, live
}

// destroyedAfterUpgrade leaves only the former instance, and returns its monthly price.
func destroyedAfterUpgrade(t *testing.T) (*upgradeWorld, price.Amount) {
	t.Helper()
	w := newUpgradeWorld(t, "{}")
	_, live := w.upgradePlan()
	w.did(w.upgrade(t.Context()))
	w.did(w.raze(t.Context(), w.cloud()))
	return w, price.Monthly(live.Steps[databaseStep].Spec)
}

func TestTheFormerInstanceIsBilledAsLongAsItExists(t *testing.T) {
	t.Parallel()
	w, want := destroyedAfterUpgrade(t)
	if got, _ := w.billNow(); got != want || want == 0 {
		t.Errorf("after destroy it costs %s euros, want %s", got.Euros(2), want.Euros(2))
	}

	w.estate.Services.Postgres = nil
	if got, _ := w.billNow(); got != want {
		t.Errorf("without a database in the file it costs %s euros, want %s", got.Euros(2), want.Euros(2))
	}

	must(w.databases().DeleteInstance(&rdb.DeleteInstanceRequest{InstanceID: w.old}))(w)
	if got, _ := w.billNow(); got != 0 {
		t.Errorf("after its deletion it costs %s euros", got.Euros(2))
	}
}

func TestANewDatabaseLeavesTheFormerInstanceAlone(t *testing.T) {
	t.Parallel()
	w, _ := destroyedAfterUpgrade(t)
	w.mustUp()
	_, live := w.billNow()
	at := slices.IndexFunc(live.Pending, func(line string) bool { return strings.Contains(line, w.old) })
	if w.instanceID() == w.old || at < 0 {
		t.Fatalf("the database is %s, and the former instance %s; %q", w.instanceID(), w.old, live.Pending)
	}

	quoted := strings.Split(live.Pending[at], "`")
	forget := strings.ReplaceAll(quoted[len(quoted)-2], "'", "")
	w.follow(advice.Command(strings.Fields(forget)))
	if _, live := w.billNow(); len(live.Aside) > 0 {
		t.Errorf("after %s, it still lists %+v", forget, live.Aside)
	}
}

func TestEachDestroySaysHowToDeleteTheFormerInstance(t *testing.T) {
	t.Parallel()
	w := newUpgradeWorld(t, "{}")
	w.did(w.upgrade(t.Context()))
	want := "scw rdb instance delete " + w.old + " region=fr-par"
	for _, why := range []string{"the former instance", "a copy of a deleted database"} {
		kept := must(w.cloud().Teardown(w.whole(t.Context()), blueprint.DataClasses))(w).Kept
		kept = slices.DeleteFunc(kept, func(k scaleway.Kept) bool { return k.Item.CloudID != w.old })
		if len(kept) != 1 || !kept[0].Item.Copy || kept[0].With != want || !strings.Contains(kept[0].Why, why) {
			t.Fatalf("want %q and %q, got %+v", why, want, kept)
		}
		w.did(w.raze(t.Context(), w.cloud()))
	}
}
