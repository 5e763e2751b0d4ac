package config

import (
	"testing"

	"bastide/internal/talos/talostest"
)

// A frozen node keeps its configuration, whatever the file says. Only bastide's firewall rules change.
func TestAFrozenNodeGetsOnlyTheFirewall(t *testing.T) {
	for _, version := range []string{"v1.13.5", "v1.14.1"} {
		e := talostest.Estate(t)
		e.Talos.Version = version
		before, err := render(t, e, "staging-cp-1")
		if err != nil {
			t.Fatal(err)
		}
		e.Frozen = []string{"staging-cp-1"}
		e.Kubernetes.Version = "1.36.1"
		e.Kubernetes.Etcd.Quota = 4 << 30
		e.Talos.DiskEncryption = new(true)
		same, err := render(t, e, "staging-cp-1")
		if err != nil {
			t.Fatal(err)
		}
		if digest, err := same.DigestOf(before.Bytes()); err != nil || digest != same.Digest {
			t.Errorf("%s: a frozen node differs from the file: %v", version, err)
		}
		e.ControlPlane.Count = 5
		more, err := render(t, e, "staging-cp-1")
		if err != nil {
			t.Fatal(err)
		}
		if digest, err := more.DigestOf(before.Bytes()); err != nil || digest == more.Digest {
			t.Errorf("%s: it does not let new control plane nodes in: %v", version, err)
		}
		text, err := more.TextFor(version, before.Bytes())
		if err != nil {
			t.Fatal(err)
		}
		if change, err := Compare(before.Bytes(), text); err != nil || !change.Firewall || len(change.Lines) == 0 {
			t.Errorf("%s: it gets %q, %v", version, change.Lines, err)
		}
		if digest, err := more.DigestOf(text); err != nil || digest != more.Digest {
			t.Errorf("%s: with that, it still differs: %v", version, err)
		}
	}
}
