package rehearsal

import (
	"fmt"
	"path/filepath"
	"slices"
	"testing"

	"bastide/internal/estate"
)

func TestATwinAcknowledgesOnlyTheSSHKeysThatWereGranted(t *testing.T) {
	const text = `apiVersion: bastide/v1
kind: Estate
name: shop
scaleway: {project: 11111111-1111-4111-8111-111111111111, region: fr-par, zones: [fr-par-1]}
talos: {version: v1.13.5}
kubernetes: {version: 1.36.3}
network: {cidr: 172.16.0.0/22}
admin:
  cidrs: [198.51.100.7/32]
  sshKeys: [ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIU4iuVzrmvsScxT00jocBpiiEcqjE+8doGxCaJd4rbI]
secrets: {recipients: [age10e40esrxsw2a3ds84sxh09jmejd82nz6hx780amfe6q6mewhy47q78jat8]}
controlPlane: {count: 1, type: PLAY2-NANO}
people:
`
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	reader := func(name, sshKey string) string {
		_, ageKey, err := standIn(false)
		check(err)
		return fmt.Sprintf("  - {name: %s, role: reader, ageKey: %s, sshKey: ssh-ed25519 %s}\n", name, ageKey, sshKey)
	}
	load := func(people string) *estate.Estate {
		dir := t.TempDir()
		check(writeFile(filepath.Join(dir, estate.FileName), []byte(text+people)))
		e, err := estate.Load(dir)
		check(err)
		return e
	}
	ada := reader("ada", "AAAAC3NzaC1lZDI1NTE5AAAAILVLsPF4+LhyNJs1Od5zn8zHsbaUmjOU9WdVX+BNpdTd")
	ben := reader("ben", "AAAAC3NzaC1lZDI1NTE5AAAAIP6Ae5+UBm83x/CiWRED3KBUhIM29PgBO73RGq5scEXG")

	folder, err := OpenFolder(filepath.Join(t.TempDir(), "twin"))
	check(err)
	t.Cleanup(func() { check(folder.Close()) })
	twin, err := folder.BuildTwin(load(ada), load(ada+ben))
	check(err)

	for _, stage := range []*Stage{twin.Before, twin.After} {
		e, err := estate.Load(stage.Env)
		check(err)
		if want := []string{"people.sshKey=ada"}; !slices.Equal(e.Acknowledged, want) {
			t.Errorf("%s acknowledges %q, want %q", stage.Env, e.Acknowledged, want)
		}
	}
}
