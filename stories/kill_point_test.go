//go:build soak

package stories

import (
	"bytes"
	"os"
	"os/exec"
	"strings"
	"testing"

	"bastide/internal/rehearsal"
)

// inRecords runs a line of the shell in the folder of the scripts that write and check records. $ENV is the estate.
func inRecords(t *testing.T, p *rehearsal.Play, line string) string {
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

// The restore of a point, and then a rebuild in another region, are killed at their first change again and again.
func TestKilledWhileAPointComesBack(t *testing.T) {
	t.Parallel()
	p, e := performOn(t, changed(t, "testdata/estates/data", func(text []byte) []byte {
		return bytes.Replace(text, []byte("postgres: true}"), []byte("postgres: true, copies: {}}\n"+
			"store: {replica: {endpoint: https://s3.example.net, region: eu-west-1, bucket: copies}}"), 1)
	}))
	env := p.Stage.Env
	want := func(list, of string, n int) {
		t.Helper()
		if out := inRecords(t, p, "scw "+list+" -o template={{.Name}}"); strings.Count(out, of) != n {
			t.Errorf("%s has not %d of %s:\n%s", list, n, of, out)
		}
	}
	inRecords(t, p, `bastide up $ENV --yes; bastide door $ENV -- sh -e fill.sh; bastide backup create $ENV
		bastide backup copy $ENV; bastide door $ENV -- sh -e write.sh 2`)

	seen := len(changes(t, p))
	report(t, p, "restore", chain(t, p, "restore", env, "--point", "latest", "--confirm", e.Name), seen)
	inRecords(t, p, `bastide door $ENV -- sh -ex check.sh 1; bastide status $ENV`)
	want("block volume list", "-pvc-", 4)
	want("block snapshot list", "-point-", 4)
	want("rdb backup list", "-point-", 2)
	inRecords(t, p, `bastide restore $ENV --database app --confirm staging --point "$(bastide backup list $ENV | tail -1 | cut -d' ' -f1)"
		bastide door $ENV -- sh -ex check.sh 1 2`)

	inRecords(t, p, `scw instance server stop $(scw instance server list -o template={{.ID}})
		sed -i 's/fr-par/nl-ams/g; s/^store: {/&bucket: staging-in-amsterdam, /' $ENV/estate.yaml; bastide iam $ENV | sh`)
	seen = len(changes(t, p))
	report(t, p, "rebuild", chain(t, p, "restore", env, "--rebuild", e.BucketName(), "--confirm", e.Name), seen)
	inRecords(t, p, `bastide door $ENV -- sh -ex check.sh 1; bastide status $ENV`)
	want("block volume list zone=nl-ams-1", "-pvc-", 2)
	want("block snapshot list zone=nl-ams-1", "-point-", 0)
}
