//go:build cluster || soak

package region

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/outcome"
)

// A wrong name server or time server stops at the control plane node. The worker does not get it from a second run
// either, and the corrected or reverted file repairs the first node.
func TestWrongServersStopAtTheFirstNode(t *testing.T) {
	w := newWorld(t, func(e *estate.Estate) { e.ControlPlane.Count = 1 })
	w.powerOn()
	w.up()

	upWith := func(patch string) error {
		path := filepath.Join(w.estate.Dir, "servers.yaml")
		if err := os.WriteFile(path, []byte(patch), 0o600); err != nil {
			t.Fatal(err)
		}
		w.estate.Talos.Patches.All = []string{path}
		w.rerun()
		return w.tryUp()
	}

	for _, c := range []struct{ wrong, says, right string }{
		{"machine: {network: {nameservers: [240.0.0.53]}}", "server misbehaving",
			"machine: {network: {nameservers: [240.0.0.53, 192.0.2.53]}}"},
		{"{apiVersion: v1alpha1, kind: TimeSyncConfig, ntp: {servers: [ntp.invalid]}}", "no such host",
			"machine: {time: {disabled: true, servers: [ntp.invalid]}}"},
	} {
		for _, want := range []outcome.Code{outcome.Failed, outcome.Refused} {
			err := upWith(c.wrong)
			text := fmt.Sprint(err)
			if outcome.CodeOf(err) != want || !strings.Contains(text, c.says) || !strings.Contains(text, "staging-cp-1") {
				t.Fatalf("%s: %v (code %d), want code %d", c.wrong, err, outcome.CodeOf(err), want)
			}
		}
		if err := upWith(c.right); err != nil {
			t.Fatalf("%s: %v", c.right, err)
		}
	}
	w.settled()
}
