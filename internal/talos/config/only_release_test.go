package config

import (
	"testing"

	"bastide/internal/talos/talostest"
)

func TestAReleaseIsNamedOnlyIfNothingElseChanges(t *testing.T) {
	for talos := range versions {
		render := func(kubernetes string, labels map[string]string) []byte {
			e, a := publicEstate(t)
			e.Talos.Version = talos
			e.Kubernetes.Version = kubernetes
			e.ControlPlane.Labels = labels
			r, err := NewRenderer(e, talostest.Bundle(t))
			if err != nil {
				t.Fatal(err)
			}
			c, err := r.Node(talostest.Node(e, "staging-cp-1"), a)
			if err != nil {
				t.Fatal(err)
			}
			return c.bytes
		}
		old := render("1.36.2", nil)
		for want, text := range map[Release][]byte{
			{"1.36.2", "1.36.3"}: render("1.36.3", nil),
			{}:                   render("1.36.3", map[string]string{"team": "shop"}),
		} {
			if change, err := Compare(old, text); err != nil || change.OnlyRelease != want {
				t.Errorf("%s: %v, want %v: %v", talos, change.OnlyRelease, want, err)
			}
		}
	}
}
