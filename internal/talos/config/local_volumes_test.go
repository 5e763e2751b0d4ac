package config

import (
	"bytes"
	"fmt"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/talos/talostest"
)

func TestLocalVolumes(t *testing.T) {
	for version, kubernetes := range versions {
		render := func(size estate.Size, encrypted bool) Rendered {
			e, a := publicEstate(t)
			e.Talos.Version = version
			e.Kubernetes.Version = kubernetes
			e.Talos.DiskEncryption = new(encrypted)
			e.Pools[len(e.Pools)-1].Metal.Volumes = []estate.LocalVolume{{Name: "data", Size: size}}
			r, err := NewRenderer(e, talostest.Bundle(t))
			if err != nil {
				t.Fatal(err)
			}
			c, err := r.Node(talostest.Node(e, "staging-edge-1"), a)
			if err != nil {
				t.Fatalf("%s: %v", version, err)
			}
			return c
		}
		plain := render(200*estate.GB, false)
		encrypted := render(200*estate.GB, true)
		v := encrypted.provider.UserVolumeConfigs()[0]
		if v.Encryption() == nil || v.Provisioning().MinSize().ValueOrZero() != 200e9 || v.Provisioning().MaxSize().ValueOrZero() != 200e9 {
			t.Errorf("%s: %+v", version, v)
		}
		if encrypted.Labelling().Labels["volumes.bastide/data"] != "" {
			t.Errorf("%s: a new server would give its empty partition to the old claim: %v", version, encrypted.Labelling())
		}
		if s, err := StorageOf(encrypted.bytes); err != nil || fmt.Sprint(s.Partitions, s.OnSystemDisk().External) != "[bastide-data] [bastide-data]" {
			t.Errorf("%s: a new installation would not keep it: %+v, %v", version, s, err)
		}
		if kept, _, err := encrypted.keepCreated(encrypted.provider, plain.provider); err != nil || kept.UserVolumeConfigs()[0].Encryption() != nil {
			t.Errorf("%s: a plain volume would not be mounted any more: %v", version, err)
		}
		checkSeals(t, version, plain, encrypted)
		if other := fmt.Sprint(render(300*estate.GB, true).OtherLocalVolumes(plain.bytes)); other != "[data has 200GB] [data]" {
			t.Errorf("%s: %s", version, other)
		}
	}
}

func checkSeals(t *testing.T, version string, plain, encrypted Rendered) {
	t.Helper()
	sealed, err := WithSeals(plain.bytes, map[string]bool{"data": true})
	if err != nil {
		t.Fatal(err)
	}
	if digest, err := plain.DigestOf(sealed); err != nil || digest != plain.Digest {
		t.Errorf("%s: the seal counts as a change: %v", version, err)
	}
	next, err := encrypted.keepIn(encrypted.bytes, sealed)
	if err != nil {
		t.Fatal(err)
	}
	if seals, err := Seals(next); err != nil || !seals["data"] {
		t.Errorf("%s: a change would unseal the volume: %v, %v", version, seals, err)
	}
	if open, err := WithSeals(sealed, map[string]bool{"data": false}); err != nil || !bytes.Equal(open, plain.bytes) {
		t.Errorf("%s: unsealing gives another configuration: %v", version, err)
	}
	if s, err := StorageOf(sealed); err != nil || fmt.Sprint(s.OnSystemDisk().External) != "[bastide-data]" {
		t.Errorf("%s: a sealed volume counts as part of the system disk: %+v, %v", version, s, err)
	}
}
