package incluster

import (
	"crypto/rand"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"bastide/internal/estate"
)

const base = `scaleway: {project: 11111111-1111-4111-8111-111111111111, region: fr-par, zones: [fr-par-1]}
talos: {version: v1.13.5, patches: {all: [patches]}}
kubernetes: {version: 1.35.12}
network: {cidr: 172.16.0.0/22}
admin: {cidrs: [198.51.100.7/32], sshKeys: [admin.pub]}
controlPlane: {count: 1, type: PLAY2-NANO}
addons: {manifests: [{name: shop, files: [shop/*.yaml]}]}
secrets: {recipients: [age10e40esrxsw2a3ds84sxh09jmejd82nz6hx780amfe6q6mewhy47q78jat8]}
maintenance: {inCluster: true}
`

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func checkout(t *testing.T, lineEnd string) Files {
	t.Helper()
	dir := t.TempDir()
	for name, text := range map[string]string{
		"base.yaml":                base,
		"envs/staging/estate.yaml": "apiVersion: bastide/v1\nkind: Estate\nname: staging\nextends: ../../base.yaml\n",
		"patches/time.yaml":        "machine:\n  time: {disabled: false}\n",
		"shop/namespace.yaml":      "{apiVersion: v1, kind: Namespace, metadata: {name: shop}}\n",
		"admin.pub":                "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIU4iuVzrmvsScxT00jocBpiiEcqjE+8doGxCaJd4rbI " + dir + "\n",
	} {
		must(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o700))
		must(t, os.WriteFile(filepath.Join(dir, name), []byte(strings.ReplaceAll(text, "\n", lineEnd)), 0o600))
	}
	e, err := estate.Load(filepath.Join(dir, "envs/staging"))
	must(t, err)
	files, err := ReadFiles(e)
	must(t, err)
	return files
}

func TestThePodGetsTheSameFilesFromEachCheckout(t *testing.T) {
	files := checkout(t, "\n")
	if other := checkout(t, "\r\n"); other.Digest() != files.Digest() || len(files.Named) != 1 {
		t.Errorf("one checkout gives %q, and another %q", files, other)
	}
	e, err := files.Load(t.TempDir())
	must(t, err)
	patch, err := os.ReadFile(e.Path(e.Talos.Patches.All[0]))
	if err != nil || !strings.Contains(string(patch), "disabled") {
		t.Errorf("the pod reads the patch %q: %v", patch, err)
	}
}

func TestSettingsFitIntoASecret(t *testing.T) {
	want := Settings{Files: Files{Estate: base, Named: map[string]string{"large": strings.Repeat(base, 5000)}}}
	encoded, err := want.Encode()
	must(t, err)
	got, err := decode(encoded)
	if err != nil || len(encoded) > largest || !reflect.DeepEqual(got, want) {
		t.Errorf("%d bytes do not come back: %v", len(encoded), err)
	}
	for range 40000 {
		want.Files.Named[rand.Text()] = rand.Text()
	}
	if _, err := want.Encode(); err == nil || !strings.Contains(err.Error(), "too large") {
		t.Errorf("settings that do not fit give %v", err)
	}
}

func TestWhenThePodIsLate(t *testing.T) {
	now := time.Now()
	ago := func(minutes time.Duration) time.Time { return now.Add(-minutes * time.Minute) }
	for name, c := range map[string]struct {
		Rounds
		late bool
	}{
		"just installed":       {Rounds{Installed: ago(3)}, false},
		"never ran":            {Rounds{Installed: ago(21)}, true},
		"one round is missing": {Rounds{Last: ago(12)}, false},
		"stopped":              {Rounds{Last: ago(21)}, true},
	} {
		if c.Late(now, 5*time.Minute) != c.late {
			t.Errorf("%s: late should be %t", name, c.late)
		}
	}
}
