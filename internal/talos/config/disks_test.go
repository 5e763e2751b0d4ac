package config

import (
	"testing"

	"github.com/siderolabs/talos/pkg/machinery/config/configloader"
	"github.com/siderolabs/talos/pkg/machinery/constants"

	"bastide/internal/talos/talostest"
)

// A node keeps the encryption that its disks have, whatever the file and its patches say, and that is no
// difference. Another setting changes nothing about it.
func TestANodeKeepsTheEncryptionOfItsDisks(t *testing.T) {
	byPatch := map[string]string{
		"v1.13.5": "machine: {systemDiskEncryption: {state: {provider: luks2, keys: [{slot: 0, nodeID: {}}]}, ephemeral: {provider: luks2, keys: [{slot: 0, nodeID: {}}]}}}\n",
		"v1.14.1": "apiVersion: v1alpha1\nkind: VolumeConfig\nname: STATE\nencryption: {provider: luks2, keys: [{slot: 0, nodeID: {}}]}\n" +
			"---\napiVersion: v1alpha1\nkind: VolumeConfig\nname: EPHEMERAL\nencryption: {provider: luks2, keys: [{slot: 0, nodeID: {}}]}\n",
	}
	for version, patch := range byPatch {
		forms := map[string]Rendered{}
		for _, form := range []string{"plain", "field", "patch", "plain and a label", "field and a label"} {
			e := talostest.Estate(t)
			e.Talos.Version = version
			e.Talos.DiskEncryption = new(form[:5] == "field")
			if form == "patch" {
				e.Talos.Patches.All = append(e.Talos.Patches.All, talostest.Write(t, e, "disks.yaml", patch))
			}
			if len(form) > 5 {
				e.Pools[0].Labels = map[string]string{"example.org/a": "b"}
			}
			c, err := render(t, e, "staging-system-1")
			if err != nil {
				t.Fatal(version, form, err)
			}
			forms[form] = c
		}
		for has, node := range forms {
			for says, file := range forms {
				text, err := file.TextFor(version, node.Bytes())
				if err != nil {
					t.Fatal(version, has, says, err)
				}
				sent, err := configloader.NewFromBytes(text)
				if err != nil {
					t.Fatal(version, has, says, err)
				}
				for _, volume := range encryptable {
					if encrypted(sent, volume) != encrypted(node.provider, volume) {
						t.Errorf("%s: a node with %q gets the encryption of %q for %s", version, has, says, volume)
					}
				}
				if _, err := sent.Validate(cloudMode{}); err != nil {
					t.Errorf("%s: %q for a node with %q: %v", version, says, has, err)
				}
				digest, err := file.DigestOf(node.Bytes())
				if same := len(has) > 5 == (len(says) > 5); err != nil || has != "patch" && says != "patch" && (digest == file.Digest) != same {
					t.Errorf("%s: a node with %q differs from a file with %q: %t, %v", version, has, says, digest != file.Digest, err)
				}
			}
		}
	}
}

func TestNewNodesHaveEncryptedDisks(t *testing.T) {
	e := talostest.Estate(t)
	e.Talos.DiskEncryption = new(true)
	c, err := render(t, e, "staging-cp-1")
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{constants.StatePartitionLabel, constants.EphemeralPartitionLabel} {
		v, _ := c.provider.Volumes().ByName(name)
		if v.Encryption() == nil || len(v.Encryption().Keys()) != 1 || v.Encryption().Keys()[0].NodeID() == nil {
			t.Errorf("%s is not encrypted", name)
		}
	}
}
