package wizard

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"bastide/internal/estate"
	"bastide/internal/rehearsal"
)

// Each disaster accepts a new file with its placeholders, and its edits leave the rehearsal's copy valid.
func TestEveryDisasterTakesANewFile(t *testing.T) {
	t.Parallel()
	e := newEstate(t, false)
	stage, err := rehearsal.Build(e, filepath.Join(t.TempDir(), "stage"), time.Now())
	if err != nil {
		t.Fatal(err)
	}
	play := &rehearsal.Play{Stage: stage}
	for _, name := range rehearsal.DisasterNames() {
		file := newEstate(t, name == rehearsal.LoseEdge)
		if name == rehearsal.LoseZone || name == rehearsal.LoseRegion { // init knows no replica
			file.Store.Replica = &estate.Replica{}
			file.Backup.Copies = &estate.Copies{}
		}
		d, err := rehearsal.DisasterNamed(name, file)
		if err != nil {
			t.Fatal(err)
		}
		for _, a := range d.Acts {
			withoutRegion := rehearsal.Act{Edit: a.Edit, Quota: a.Quota, Args: a.Args}
			if args, _, err := play.Prepare(t.Context(), e, withoutRegion); err != nil || strings.Contains(strings.Join(args, " "), "$") {
				t.Errorf("%s, %s: %q, %v", name, a.Title, args, err)
			}
		}
		copied, err := estate.Load(stage.Env)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if got := rehearsal.InRegion(e).BucketName(); got != copied.BucketName() {
			t.Errorf("%s knows the bucket %s, and the region has %s", name, got, copied.BucketName())
		}
	}
}

func newEstate(t *testing.T, withHost bool) *estate.Estate {
	t.Helper()
	a := defaults("shop", "age10e40esrxsw2a3ds84sxh09jmejd82nz6hx780amfe6q6mewhy47q78jat8")
	a.SSHKey = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIU4iuVzrmvsScxT00jocBpiiEcqjE+8doGxCaJd4rbI admin"
	if withHost {
		a.Host = "app.example.org"
		a.DNSZone = "example.org"
	}
	text, _, err := a.file()
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, estate.FileName), text, 0o600); err != nil {
		t.Fatal(err)
	}
	e, err := estate.Load(dir)
	if err != nil {
		t.Fatal(err)
	}
	return e
}
