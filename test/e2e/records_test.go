//go:build cluster || soak

package e2e

import (
	"os"
	"os/exec"
	"testing"

	"bastide/internal/rehearsal"
)

// inRecords runs a line of the shell in the folder of the scripts that write and check records. $ENV is the estate.
func inRecords(t testing.TB, p *rehearsal.Play, line string) string {
	t.Helper()
	bin := t.TempDir()
	succeeds(t, standIns(bin))
	succeeds(t, os.Symlink(bastide, bin+"/bastide"))
	cmd := exec.CommandContext(t.Context(), "sh", "-ec", line)
	cmd.Dir = "testdata/estates/data/records"
	cmd.Env = append(p.Command(t.Context()).Env, "ENV="+p.Stage.Env,
		"PATH="+bin+":"+os.Getenv("BASTIDE_TOOLS")+":"+os.Getenv("PATH"))
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", line, err, out)
	}
	return string(out)
}
