//go:build cluster || soak

package sim_test

import (
	"encoding/json"
	"os"
	"os/exec"
	"testing"

	"bastide/internal/sim/program"
)

// TestMetalByOfficialCLI orders a server with scw baremetal, reboots and cancels it.
func TestMetalByOfficialCLI(t *testing.T) {
	scw := program.Need(t, "scw")
	access := start(t)
	type server struct{ ID, Status, BootType string }
	run := func(into any, args ...string) {
		t.Helper()
		cmd := exec.CommandContext(t.Context(), scw, append(append([]string{"baremetal"}, args...), "zone=fr-par-2", "-o", "json")...)
		cmd.Env = append(access.Environ(), "HOME="+t.TempDir(), "PATH="+os.Getenv("PATH"))
		out, err := cmd.Output()
		if err == nil {
			err = json.Unmarshal(out, into)
		}
		if err != nil {
			t.Fatalf("scw baremetal %v: %v\n%s", args, err, out)
		}
	}
	var s server
	run(&s, "server", "create", "type=EM-A116X-SSD", "name=edge-01")
	for s.Status != "ready" {
		run(&s, "server", "get", s.ID)
	}
	run(&s, "server", "reboot", s.ID, "boot-type=rescue")
	var all []server
	run(&all, "server", "list")
	if len(all) != 1 || all[0].ID != s.ID {
		t.Errorf("%+v", all)
	}
	run(&s, "server", "delete", s.ID)
	if s.Status != "deleting" {
		t.Errorf("%+v", s)
	}
}
