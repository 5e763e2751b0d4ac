package config

import (
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/talos/talostest"
)

func TestRegistryLoginOnTenantsNodesIsNoted(t *testing.T) {
	const document = "apiVersion: v1alpha1\nkind: RegistryAuthConfig\nname: rg.example.org\n"
	e := talostest.Estate(t)
	e.Pools = append(e.Pools, estate.Pool{Name: "sandbox", Count: 2, Type: "PLAY2-MICRO", Disk: e.Pools[0].Disk})
	login := []string{talostest.Write(t, e, "login.yaml", document+"username: nologin\npassword: CANARY\n")}
	older := []string{talostest.Write(t, e, "older.yaml",
		"machine:\n  registries:\n    config:\n      rg.example.org:\n        auth: {username: nologin, password: CANARY}\n")}
	deletion := []string{talostest.Write(t, e, "deletion.yaml", document+"$patch: delete\n")}
	mirror := []string{talostest.Write(t, e, "mirror.yaml", "machine: {registries: {config: {rg.example.org: {tls: {insecureSkipVerify: true}}}}}\n")}
	tenants := &estate.Tenants{Pools: []string{"sandbox"}}

	for name, c := range map[string]struct {
		tenants *estate.Tenants
		patches estate.Patches
		place   string // of the only note; empty for none
	}{
		"on all nodes":           {tenants, estate.Patches{All: login}, "login.yaml:2"},
		"in the older form":      {tenants, estate.Patches{Workers: older}, "older.yaml:5"},
		"on their pool":          {tenants, estate.Patches{Pools: map[string][]string{"sandbox": login}}, "login.yaml:2"},
		"on one of their nodes":  {tenants, estate.Patches{Nodes: map[string][]string{"staging-sandbox-2": login}}, "login.yaml:2"},
		"as the note advises":    {tenants, estate.Patches{Pools: map[string][]string{"system": login}}, ""},
		"on the control plane":   {tenants, estate.Patches{ControlPlane: login}, ""},
		"deleted for their pool": {tenants, estate.Patches{All: login, Pools: map[string][]string{"sandbox": deletion}}, ""},
		"other settings":         {tenants, estate.Patches{All: mirror}, ""},
		"without tenants":        {nil, estate.Patches{All: login}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			e.Tenants, e.Talos.Patches = c.tenants, c.patches
			notes := rendererOf(t, e).Notes()
			if c.place == "" {
				if len(notes) > 0 {
					t.Errorf("got %q", notes)
				}
				return
			}
			want := c.place + ": the nodes of tenants get a login for rg.example.org"
			if len(notes) != 1 || !strings.HasPrefix(notes[0], want) || strings.Contains(notes[0], "CANARY") {
				t.Errorf("got %q, want one that begins with %q", notes, want)
			}
		})
	}
}
