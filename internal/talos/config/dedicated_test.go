package config

import (
	"bytes"
	"slices"
	"strings"
	"testing"

	blockpb "github.com/siderolabs/talos/pkg/machinery/api/resource/definitions/block"
	"github.com/siderolabs/talos/pkg/machinery/cel/celenv"
	"github.com/siderolabs/talos/pkg/machinery/config/configloader"

	"bastide/internal/estate"
	"bastide/internal/talos/talostest"
)

const etcdVolume = "apiVersion: v1alpha1\nkind: VolumeConfig\nname: ETCD\nprovisioning: {minSize: 1GB, maxSize: 2GB}\n"

func withVolumes(t *testing.T, version string, change func(*estate.Estate), patches ...string) (*Renderer, Rendered) {
	t.Helper()
	e := talostest.Estate(t)
	e.Talos.Version = version
	change(e)
	for i, patch := range patches {
		e.Talos.Patches.All = append(e.Talos.Patches.All, talostest.Write(t, e, string(rune('a'+i))+".yaml", patch))
	}
	r, err := NewRenderer(e, talostest.Bundle(t))
	if err != nil {
		t.Fatal(err)
	}
	c, err := r.Node(talostest.Node(e, "staging-cp-1"), testAddresses(e))
	if err != nil {
		t.Fatal(err)
	}
	return r, c
}

func encrypts(on bool) func(*estate.Estate) {
	return func(e *estate.Estate) { e.Talos.DiskEncryption = new(on) }
}

func TestTheSecondVolumeIsNoLargerOne(t *testing.T) {
	sized := func(size estate.Size) Rendered {
		_, c := withVolumes(t, "v1.13.5", func(e *estate.Estate) { e.ControlPlane.Ephemeral = &estate.Disk{Size: size} })
		return c
	}
	c := sized(40e9)
	volumes, err := DataVolumes(c.Bytes())
	if err != nil {
		t.Fatal(err)
	}
	for size, want := range map[uint64]bool{30e9: false, 40e9: true, 40 << 30: true, 50e9: false, 1000e9: false} {
		got, err := volumes[0].Selector.EvalBool(celenv.DiskLocator(), map[string]any{"disk": &blockpb.DiskSpec{Size: size}, "system_disk": false})
		if err != nil || got != want {
			t.Errorf("a disk of %d bytes matches: %t (%v)", size, got, err)
		}
	}

	// A node of an earlier version differs only when its volume grows.
	old := bytes.Replace(c.Bytes(), []byte(" && disk.size <= 44u * GB"), nil, 1)
	if bytes.Equal(old, c.Bytes()) {
		t.Fatal("the selector has no upper bound of 44 GB")
	}
	if digest, err := c.DigestOf(old); err != nil || digest != c.Digest {
		t.Errorf("the earlier selector is a difference (%v)", err)
	}
	if text, err := sized(80e9).TextFor("v1.13.5", old); err != nil || !bytes.Contains(text, []byte("disk.size <= 88u * GB")) {
		t.Errorf("a larger volume does not get the bound (%v)", err)
	}
}

func TestDedicatedVolumesAreEncrypted(t *testing.T) {
	const own = "apiVersion: v1alpha1\nkind: VolumeConfig\nname: ETCD\nencryption: {provider: luks2, keys: [{slot: 0, static: {passphrase: test}}]}\n"
	for _, name := range dedicable {
		_, c := withVolumes(t, "v1.14.1", encrypts(true), strings.Replace(etcdVolume, "ETCD", name, 1))
		sent, err := configloader.NewFromBytes(c.Bytes())
		if err != nil || !encrypted(sent, name) {
			t.Errorf("%s is not encrypted (%v)", name, err)
		}
	}
	_, c := withVolumes(t, "v1.14.1", encrypts(true), etcdVolume, own)
	if keys := volumeIn(c.provider, "ETCD").Encryption().Keys(); len(keys) != 1 || keys[0].Static() == nil {
		t.Errorf("the key of the patch is not the only one of %d", len(keys))
	}
}

// Talos rejects another set of partitions, and does not boot with another encryption.
func TestANodeKeepsItsDedicatedVolumes(t *testing.T) {
	_, none := withVolumes(t, "v1.14.1", encrypts(true))
	_, locked := withVolumes(t, "v1.14.1", encrypts(true), etcdVolume)
	_, plain := withVolumes(t, "v1.14.1", encrypts(false), etcdVolume)
	for name, c := range map[string]struct{ node, file Rendered }{"added": {none, locked}, "removed": {locked, none}, "plain": {plain, locked}} {
		if digest, err := c.file.DigestOf(c.node.Bytes()); err != nil || digest != c.file.Digest {
			t.Errorf("%s: it is a difference (%v)", name, err)
		}
		text, err := c.file.TextFor("v1.14.1", c.node.Bytes())
		if err != nil {
			t.Fatal(err)
		}
		if change, err := Compare(c.node.Bytes(), text); err != nil || len(change.Lines) > 0 {
			t.Errorf("%s: the node gets %q (%v)", name, change.Lines, err)
		}
		if other := c.file.OtherVolumes(c.node.Bytes()); !slices.Equal(other, []string{"ETCD"}) {
			t.Errorf("%s: the user hears of %v", name, other)
		}
	}
}

func TestDedicatedVolumesNeedTalos114(t *testing.T) {
	r, c := withVolumes(t, "v1.13.5", encrypts(true), etcdVolume) // it renders, so status works
	if no := r.Rejected(c); no == nil || !strings.Contains(no.What, "VolumeConfig ETCD of staging-cp-1 is not for Talos v1.13.5") {
		t.Errorf("got %v", no)
	}
	r, c = withVolumes(t, "v1.14.1", encrypts(true), strings.Replace(etcdVolume, ", maxSize: 2GB", "", 1))
	if no := r.Rejected(c); no != nil || !strings.Contains(strings.Join(c.Warnings, "\n"), "ETCD has no provisioning.maxSize") {
		t.Errorf("got %v and the warnings %q", no, c.Warnings)
	}
	if _, err := c.TextFor("v1.13.5", c.Bytes()); err == nil || !strings.Contains(err.Error(), "has no VolumeConfig ETCD") {
		t.Errorf("a node before its upgrade: %v", err)
	}
}
