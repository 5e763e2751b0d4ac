package scaleway_test

import (
	"testing"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/scaleway"
)

// In the second round, the key is that of a server which is gone.
func TestEncryptedDisksGetTheirKeyTagsBack(t *testing.T) {
	t.Parallel()
	w := newLocked(t)
	for _, onDisk := range []bool{false, true} {
		for _, step := range []string{systemVolume, secondVolume} {
			taggedKinds[blueprint.KindVolume].update(w.world, w.find(step).CloudID, fields{"tags": []string{"bastide:estate=staging", "bastide:step=" + step}})
		}

		c := w.cloud()
		inv, _, live, err := w.plan(t.Context(), c)
		w.did(err)
		keys := map[string]blueprint.NodeKey{}
		for _, node := range scaleway.DisksWithoutKeyTags(live) {
			keys[node] = blueprint.NodeKey{UUID: w.key, OnDisk: onDisk}
		}
		scaleway.WantKeyTags(live, keys)
		for _, a := range plan.Make(must(blueprint.Build(w.estate, inv.Booked(), []string{sshKey}))(t), live).Having(plan.Update) {
			must(c.Apply(t.Context(), a, live))(t)
		}
		w.wantKey(w.key, onDisk)

		w.loseServer()
		w.mustUp()
		w.wantKey(w.key, true)
	}
	if len(w.written) != 1 {
		t.Errorf("the keys %v were written to the disk", w.written)
	}
}
