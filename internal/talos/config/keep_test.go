package config

import (
	"slices"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/talos/talostest"
)

// withNodeSettings renders a node of a file that writes one value into the three settings, or omits them for nil.
func withNodeSettings(t *testing.T, node, version string, value *bool, patch string) Rendered {
	t.Helper()
	e := talostest.Estate(t)
	e.Talos.Version = version
	e.Talos.DiskEncryption = value
	e.Talos.WorkloadIsolation = value
	e.Network.PreferPrivateRoute = value
	if patch != "" {
		e.Talos.Patches.All = append(e.Talos.Patches.All, talostest.Write(t, e, "own.yaml", patch))
	}

	c, err := render(t, e, node)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func TestARunningNodeKeepsWhatTheFileOmits(t *testing.T) {
	const ownLink = "machine: {network: {interfaces: [{interface: eth1, dhcp: true}]}}\n"
	const ownKeys = "machine: {systemDiskEncryption: {state: {provider: luks2, keys: [{slot: 0, static: {passphrase: x}}]}, " +
		"ephemeral: {provider: luks2, keys: [{slot: 0, static: {passphrase: x}}]}}}\n"
	both := []string{"talos.workloadIsolation", "network.preferPrivateRoute"}

	for name, c := range map[string]struct {
		version       string
		created       bool
		before, after string // patches
		lacked        []string
	}{
		"created without them":     {version: "v1.14.9", lacked: both},
		"created with them":        {version: "v1.14.9", created: true},
		"isolated on Talos 1.14.1": {version: "v1.14.1", created: true},
		"with an interface patch":  {version: "v1.14.9", before: ownLink, after: ownLink, lacked: both},
		"imported with its keys":   {version: "v1.13.5", before: ownKeys, lacked: both[1:]},
	} {
		for _, node := range []string{"staging-cp-1", "staging-system-1"} {
			have := withNodeSettings(t, node, c.version, &c.created, c.before).Bytes()
			want := withNodeSettings(t, node, c.version, nil, c.after)

			if digest, err := want.DigestOf(have); err != nil || digest != want.Digest {
				t.Errorf("%s, %s differs from a file that omits the settings (%v)", name, node, err)
			}
			sent, err := want.TextFor(c.version, have)
			if err != nil {
				t.Fatal(err)
			}
			next, _ := Digest(sent)
			if held, err := Digest(have); err != nil || held != next {
				t.Errorf("%s, %s would get another configuration (%v)", name, node, err)
			}
			if lacked := want.LackedDefaults(have); !slices.Equal(lacked, c.lacked) {
				t.Errorf("%s, %s lacks %v, want %v", name, node, lacked, c.lacked)
			}
		}
	}
}

func TestAWrittenSettingConvertsARunningNode(t *testing.T) {
	have := withNodeSettings(t, "staging-system-1", "v1.14.9", new(false), "").Bytes()
	written := withNodeSettings(t, "staging-system-1", "v1.14.9", new(true), "")
	sent, err := written.TextFor("v1.14.9", have)
	if err != nil {
		t.Fatal(err)
	}
	if change, err := Compare(have, sent); err != nil || change.Mode != WithReboot {
		t.Errorf("the change happens %s (%v)", change.Mode, err)
	}

	if omitted := withNodeSettings(t, "staging-system-1", "v1.14.9", nil, ""); omitted.Digest != written.Digest {
		t.Error("a new node lacks a setting that the file omits")
	}
}

func TestTheDefaultIsolationDoesNotStopAnUpgradeFromTalos113(t *testing.T) {
	have := withNodeSettings(t, "staging-cp-1", "v1.13.5", nil, "").Bytes()
	next := withNodeSettings(t, "staging-cp-1", "v1.14.9", nil, "")
	for _, runs := range []string{"v1.13.5", "v1.14.9"} {
		sent, err := next.TextFor(runs, have)
		if err != nil {
			t.Fatal(err)
		}
		if !slices.Contains(next.LackedDefaults(sent), "talos.workloadIsolation") {
			t.Errorf("the node is isolated while it runs Talos %s", runs)
		}
	}
}

func TestOnlyKeysFromTheUUIDCountForTheTagsOfAnImport(t *testing.T) {
	const static = "machine: {systemDiskEncryption: {state: {provider: luks2, keys: [{slot: 0, static: {passphrase: x}}]}}}\n"
	for _, c := range []struct {
		field bool
		patch string
	}{{true, ""}, {false, ""}, {false, static}} {
		text := withNodeSettings(t, "staging-cp-1", "v1.13.5", &c.field, c.patch).Bytes()
		if EncryptsByUUID(text) != c.field {
			t.Errorf("diskEncryption: %t with the patch %q counts as %t", c.field, c.patch, !c.field)
		}
	}
}

func TestDefaultAddOnsChangeOnlyTheAPIAccessOfTheControlPlane(t *testing.T) {
	for version, kubernetes := range versions {
		rendered := func(pod bool, etcdQuota estate.Size) []byte {
			e := talostest.Estate(t)
			e.Talos.Version, e.Kubernetes.Version = version, kubernetes
			e.Maintenance.InCluster, e.Kubernetes.Etcd.Quota = pod, etcdQuota
			c, err := render(t, e, "staging-cp-1")
			if err != nil {
				t.Fatal(err)
			}
			return c.Bytes()
		}

		if change, err := Compare(rendered(false, 0), rendered(true, 0)); err != nil || !change.APIAccess || change.Mode == WithReboot {
			t.Errorf("%s: the pod alone changes more, %s (%v)", version, change.Mode, err)
		}
		if change, err := Compare(rendered(false, 0), rendered(true, 4*estate.GiB)); err != nil || change.APIAccess {
			t.Errorf("%s: the pod hides a new quota (%v)", version, err)
		}
	}
}
