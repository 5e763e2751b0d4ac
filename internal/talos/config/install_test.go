package config

import (
	"bytes"
	"strings"
	"testing"

	"github.com/siderolabs/talos/pkg/machinery/config/configloader"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/talos/talostest"
)

// refusedByInstaller is what Talos's installer says on the platform metal.
func refusedByInstaller(t *testing.T, text []byte) error {
	t.Helper()
	p, err := configloader.NewFromBytes(text)
	if err != nil {
		t.Fatal(err)
	}
	_, err = validate(p, metalMode{})
	return err
}

func TestInstallerAcceptsEveryNodeOfTheExamples(t *testing.T) {
	for _, example := range []string{"private", "public"} {
		e, err := estate.Load("../../../examples/" + example)
		if err != nil {
			t.Fatal(err)
		}
		e.Talos.WorkloadIsolation = new(false) // the form of Talos 1.13 has none
		r, err := NewRenderer(e, talostest.Bundle(t))
		if err != nil {
			t.Fatal(err)
		}
		all, err := r.Assumed(testAddresses(e))
		if err != nil || len(all) == 0 {
			t.Fatalf("%s has %d nodes: %v", example, len(all), err)
		}
		for _, c := range all {
			older, err := c.formFor("v1.13.5")
			if err != nil {
				t.Fatal(err)
			}
			for form, text := range map[string][]byte{"1.14": c.Bytes(), "1.13": older} {
				if err := refusedByInstaller(t, text); err != nil {
					t.Errorf("%s in the form of %s: %v", c.Node, form, err)
				}
			}
		}
	}
}

func TestPatchesOfTheInstallSection(t *testing.T) {
	const disk, model = "machine: {install: {disk: /dev/vda}}", "machine: {install: {diskSelector: {model: QEMU}}}"
	for name, c := range map[string]struct {
		all, node  string
		has, lacks string
	}{
		"a disk":                  {all: disk, has: "disk: /dev/vda", lacks: "'>= 1GB'"},
		"a selector for one node": {node: model, has: "model: QEMU", lacks: "'>= 1GB'"},
		"a disk that one loses":   {all: disk, node: "machine: {install: {disk: {$patch: delete}}}", has: "'>= 1GB'", lacks: "/dev/vda"},
	} {
		e := talostest.Estate(t)
		e.Talos.Patches.All = []string{talostest.Write(t, e, "all.yaml", c.all+"\n")}
		e.Talos.Patches.Nodes = map[string][]string{"staging-cp-1": {talostest.Write(t, e, "node.yaml", c.node+"\n")}}
		got, err := render(t, e, "staging-cp-1")
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if err := refusedByInstaller(t, got.bytes); err != nil || !bytes.Contains(got.bytes, []byte(c.has)) || bytes.Contains(got.bytes, []byte(c.lacks)) {
			t.Errorf("%s: want %q without %q; the installer says %v", name, c.has, c.lacks, err)
		}
	}
	e := talostest.Estate(t)
	e.Talos.Patches.All = []string{talostest.Write(t, e, "all.yaml", "machine: {install: {extraKernelArgs: [quiet]}}\n")}
	if _, err := render(t, e, "staging-cp-1"); outcome.CodeOf(err) != outcome.Refused || !strings.Contains(err.Error(), "to talos.kernelArgs") {
		t.Errorf("kernel arguments that the installer refuses: %v", err)
	}
}

// The first release named no disk for Instances.
func TestNodeWithoutADiskGetsOneBeforeItsUpgrade(t *testing.T) {
	for version, kubernetes := range versions {
		e := talostest.Estate(t)
		e.Talos.Version, e.Kubernetes.Version = version, kubernetes
		c, err := render(t, e, "staging-cp-1")
		if err != nil {
			t.Fatal(err)
		}
		have := talostest.WithoutDisk(t, c.Bytes())
		if refusedByInstaller(t, have) == nil {
			t.Fatalf("%s: the installer accepts a configuration without a disk", version)
		}
		digest, err := c.DigestOf(have)
		if same := digest == c.Digest; err != nil || same != Upgrades(version) {
			t.Errorf("%s: it is as the file says: %v, %v", version, same, err)
		}
		if text, err := ForInstaller(have); err != nil || !bytes.Equal(text, c.Bytes()) {
			t.Errorf("%s: upgrade sends something else than a new node gets: %v", version, err)
		}
		if text, err := ForInstaller(c.Bytes()); err != nil || text != nil {
			t.Errorf("%s: upgrade changes a node that names a disk: %v", version, err)
		}

		e.Talos.Extensions = nil // another installer
		if c, err = render(t, e, "staging-cp-1"); err != nil {
			t.Fatal(err)
		}
		text, err := c.TextFor(version, have)
		if err != nil {
			t.Fatal(err)
		}
		if change, err := Compare(have, text); err != nil || change.Mode != Quietly || refusedByInstaller(t, text) != nil {
			t.Errorf("%s: with another installer it is changed %s, %v; the installer says %v", version, change.Mode, err, refusedByInstaller(t, text))
		}
	}
}
