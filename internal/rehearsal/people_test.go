package rehearsal

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"bastide/internal/estate"
	"bastide/internal/vault"
)

func TestPeopleGetStandInKeys(t *testing.T) {
	const text = `apiVersion: bastide/v1
kind: Estate
name: shop
scaleway: {project: 11111111-1111-4111-8111-111111111111, region: fr-par, zones: [fr-par-1]}
talos: {version: v1.13.5}
kubernetes: {version: 1.36.3}
network: {cidr: 172.16.0.0/22}
admin: {cidrs: [198.51.100.7/32]}
controlPlane: {count: 1, type: PLAY2-NANO}
people:
  - {name: ada, role: admin, ageKey: %s, sshKey: ada.pub}
  - {name: ben, role: reader, ageKey: %s}
`
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	_, ada, err := standIn(false)
	check(err)
	_, ben, err := standIn(false)
	check(err)
	dir := t.TempDir()
	check(writeFile(filepath.Join(dir, estate.FileName), fmt.Appendf(nil, text, ada, ben)))
	check(writeFile(filepath.Join(dir, "ada.pub"), []byte("ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIU4iuVzrmvsScxT00jocBpiiEcqjE+8doGxCaJd4rbI\n")))
	e, err := estate.Load(dir)
	check(err)
	s, err := Build(e, filepath.Join(t.TempDir(), "stage"), time.Now())
	check(err)
	staged, err := estate.Load(s.Env)
	check(err)
	file := vault.File{Path: s.bundle.Path, Recipients: staged.Recipients(), Team: staged.People}
	b, err := (&vault.User{File: file, Keys: vault.Keys{IdentityFile: s.identity}, People: staged.People}).Bundle(time.Now())
	check(err)
	turnover, err := file.Turnover()
	check(err)
	key, err := os.ReadFile(filepath.Join(s.Dir, "people", "ben.key"))
	check(err)
	if b.Person() != "ada" || turnover.Due() || vault.PublicKeyIn(key) != staged.People[1].AgeKey {
		t.Errorf("the stage's admin is %q, its recipients are %+v, and ben's key is %s", b.Person(), turnover, staged.People[1].AgeKey)
	}
}
