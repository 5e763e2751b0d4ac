package scaleway_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/scaleway/scaleway-sdk-go/api/rdb/v1"
	"github.com/scaleway/scaleway-sdk-go/api/vpc/v2"

	"bastide/internal/tier"
)

func TestDestroyAfterAKilledUpgrade(t *testing.T) {
	t.Parallel()
	for _, faults := range tier.Pick([]string{"{}"}, []string{"{}"}, []string{"{}", "disprove: [endpoint-move]"}) {
		for _, keepsData := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, keeps data: %t", faults, keepsData), func(t *testing.T) {
				t.Parallel()
				step := tier.Pick[int64](6, 3, 1)
				n := step
				for !t.Failed() && destroyAfterKill(t, faults, n, keepsData) {
					n += step
				}
				if n < 10 {
					t.Errorf("ended at call %d", n)
				}
			})
		}
	}
}

// destroyAfterKill reports false if the upgrade has fewer than n calls.
func destroyAfterKill(t *testing.T, faults string, n int64, keepsData bool) bool {
	w := newUpgradeWorld(t, faults)
	defer w.close()
	if !w.killUpgradeAt(n) {
		return false
	}
	t.Logf("killed after call %d", n)
	before := w.instancesLeft()
	database := w.instanceID()

	file := w.estate.Services.Postgres
	w.estate.Services.Postgres = nil // destroy reads only the file's first lines
	if keepsData {
		w.did(w.destroy(t.Context(), w.cloud()))
		if left := w.instancesLeft(); len(left) != len(before) {
			t.Errorf("%v are left of %v", left, before)
		}
		w.estate.Services.Postgres = file
		w.did(w.upgrade(t.Context()))
		w.mustUp()
		w.wantServing(newEngine)
		return true
	}

	killed := true
	for calls := int64(1); killed; calls++ { // destroy is killed too
		ctx, cancel := context.WithCancel(t.Context())
		kill, dead := killAt(calls, true, cancel)
		err := w.raze(ctx, w.cloud(kill))
		cancel()
		w.served.drain()
		if killed = dead.Load(); !killed {
			w.did(err)
		}
	}
	copies := slices.DeleteFunc(before, func(i string) bool {
		return strings.Contains(i, "holder") || strings.Contains(i, database)
	})
	if left := w.instancesLeft(); !slices.Equal(left, copies) {
		t.Errorf("%v are left, want %v", left, copies)
	}
	networks := must(vpc.NewAPI(w.console()).ListPrivateNetworks(&vpc.ListPrivateNetworksRequest{}))(w)
	if networks.TotalCount > 0 {
		t.Error("the private network is left")
	}
	return true
}

// killUpgradeAt kills an upgrade after a call. It reports false if the upgrade has fewer calls.
func (w *upgradeWorld) killUpgradeAt(n int64) bool {
	ctx, cancel := context.WithCancel(w.Context())
	defer cancel()
	kill, dead := killAt(n, true, cancel)
	err := w.upgrade(ctx, kill)
	if !dead.Load() {
		w.did(err)
	}
	w.served.drain()
	return dead.Load()
}

// instancesLeft has the name and ID of each instance that is not being deleted.
func (w *upgradeWorld) instancesLeft() (all []string) {
	for _, i := range must(w.databases().ListInstances(&rdb.ListInstancesRequest{}))(w).Instances {
		if i.Status != rdb.InstanceStatusDeleting {
			all = append(all, i.Name+" "+i.ID)
		}
	}
	slices.Sort(all)
	return all
}
