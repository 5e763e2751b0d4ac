package config

import (
	"testing"

	"bastide/internal/talos/talostest"
)

func TestOnlyVersions(t *testing.T) {
	for _, c := range []struct {
		from, to, kubernetes string
		other, only          bool
	}{
		{"v1.13.5", "v1.13.9", "1.36.2", false, true},
		{"v1.13.5", "v1.14.1", "1.35.4", false, true},
		{"v1.14.0", "v1.14.1", "1.36.2", false, true},
		{"v1.14.0", "v1.14.1", "1.36.2", true, false},
	} {
		old := talostest.Estate(t)
		e := talostest.Estate(t)
		old.Talos.Version = c.from
		old.Kubernetes.Version = c.kubernetes
		e.Talos.Version = c.to
		e.Kubernetes.Version = "1.36.3"
		if c.other {
			e.ControlPlane.Labels = map[string]string{"tier": "other"}
		}
		have, err := render(t, old, "staging-cp-1")
		if err != nil {
			t.Fatal(err)
		}
		wanted, err := render(t, e, "staging-cp-1")
		if err != nil {
			t.Fatal(err)
		}
		if only, err := wanted.OnlyVersions(have.Bytes()); only != c.only || err != nil {
			change, _ := Compare(have.Bytes(), wanted.Bytes())
			t.Errorf("%+v: %t, %v\n%q", c, only, err, change.Lines)
		}
	}
}
