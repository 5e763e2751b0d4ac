//go:build cluster || soak

package dataloss

import (
	"slices"
	"strings"
	"testing"

	"bastide/test/dataloss/script"
)

// The ledger only forbids an early deletion, so this also wants the due one.
func TestWhichDeletedVolumesAreLeft(t *testing.T) {
	const before = "without database; edit keep-deleted; backup; write; "
	for _, c := range []struct{ name, steps, left string }{
		{"retained", "retain b; lose namespace; wait 1h; maintain kill-after=mark; wait 144h; maintain; wait 48h; maintain", "b1"},
		{"missed", "lose claim a; wait 1h; maintain; wait 192h; maintain; recover", "a1 b1"},
		{"held in a snapshot", "lose namespace; backup; restore etcd; restore deleted a; write", "a2 b2"},
		{"lost at Scaleway", "lose volume b; lose namespace; restore namespace", "a1 b0"},
		{"newer than the point", "restore claims; write; lose namespace; restore cluster point=0; undo; restore deleted a; write",
			"a0 a1 a3 b0 b1 b3"},
		{"old marks", "lose namespace; wait 1h; maintain; backup; restore deleted a kill-after=mark; recover; write; restore etcd; " +
			"wait 192h; maintain", "a2 b2"},
	} {
		t.Run(c.name, func(t *testing.T) {
			h, err := script.Parse(strings.ReplaceAll(before+c.steps, "; ", "\n"))
			must(t, err)
			counts := map[string]int{}
			v := playInProcess(t, h, counts)
			t.Log("\n" + v.log)
			must(t, v.err)

			var left []string
			for _, held := range v.last.Holdings {
				if held.IsVolume && held.Value.IsData() {
					left = append(left, string(held.Value))
				}
			}
			slices.Sort(left)
			if strings.Join(left, " ") != c.left || counts[kills] != strings.Count(c.steps, "kill-") {
				t.Errorf("after %d kills, the volumes have %v, want %s", counts[kills], left, c.left)
			}
		})
	}
}
