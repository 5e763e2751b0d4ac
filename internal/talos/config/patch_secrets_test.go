package config

import (
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/talos/talostest"
)

// referring renders a patch whose secrets have some values. The others get stand-ins.
func referring(t *testing.T, version, patch string, values map[string]string) (Rendered, error) {
	t.Helper()
	e := talostest.Estate(t)
	e.Talos.Version = version
	e.Talos.Patches.ControlPlane = []string{talostest.Write(t, e, "p.yaml", patch)}
	e.Secrets.Values = map[string]estate.SecretValue{"A": {}, "B": {}, "C": {}}
	return render(t, e.Reading(func(name string) (string, bool) { return values[name], values[name] != "" }), "staging-cp-1")
}

func TestTalosTakesTheStandIns(t *testing.T) {
	const document = "apiVersion: v1alpha1\nkind: "
	for _, patch := range []string{
		document + "RegistryTLSConfig\nname: r.example.org\nca: ${A}\nclientIdentity: {cert: ${B}, key: ${C}}\n",
		document + "WireguardConfig\nname: wg0\nprivateKey: ${A}\npeers: [{publicKey: ${B}, presharedKey: ${C}, allowedIPs: [10.99.0.0/24]}]\n" +
			"---\n" + document + "DHCPv4Config\nname: eth0\n",
		document + "KubeExternalManifestConfig\nname: e\nurl: ${A}\nheaders: {Authorization: Bearer ${B}}\n",
		document + "ExtensionServiceConfig\nname: tailscale\nenvironment: [TS_AUTHKEY=${A}]\n",
		document + "ResolverConfig\nnameservers: [{address: ${A}}]\n",
		"machine:\n  registries:\n    config:\n      r.example.org:\n        tls: {clientIdentity: {crt: ${A}, key: ${B}}}\n",
	} {
		version := "v1.14.1"
		if !strings.HasPrefix(patch, document) {
			version = "v1.13.5"
		}
		c, err := referring(t, version, patch, nil)
		if err != nil || strings.Contains(string(c.Bytes()), "${") {
			t.Errorf("%s: %v", patch, err)
		} else if c.Sendable() == nil {
			t.Errorf("%s could be sent with stand-ins", patch)
		}
	}
}

const timeAndLogin = "apiVersion: v1alpha1\nkind: TimeSyncConfig\nntp: {servers: [${A}]}\n---\n" +
	"apiVersion: v1alpha1\nkind: RegistryAuthConfig\nname: r.example.org\nusername: ci\npassword: ${B}\n"

func TestASecretInAHarmlessFieldIsHiddenOnBothSides(t *testing.T) {
	for _, version := range []string{"v1.13.5", "v1.14.1"} {
		var all []Rendered
		for _, values := range []map[string]string{{"A": "canary1", "B": "CANARY: 'b"}, {"A": "canary2", "B": "CANARY: 'b"}, nil} {
			c, err := referring(t, version, timeAndLogin, values)
			if err != nil || (c.Sendable() == nil) != (values != nil) {
				t.Fatal(err, c.Sendable())
			}
			all = append(all, c)
		}
		have := all[0].Bytes()
		next := all[1]
		unread := all[2]
		change, err := Compare(have, next.Bytes(), next.Filled(have)...)
		if got := strings.Join(change.Lines, "\n"); err != nil || strings.Contains(strings.ToLower(got), "canary") || strings.Count(got, "(changed)") != 1 {
			t.Errorf("%s: %v", got, err)
		}

		// Without the values, the node is as wanted, unless something else differs.
		if digest, err := unread.DigestOf(have); err != nil || digest != unread.Digest {
			t.Errorf("%s: a node differs for its secrets: %v", version, err)
		}
		other, err := referring(t, version, strings.Replace(timeAndLogin, "username: ci", "username: cd", 1), nil)
		if digest, unknown := other.DigestOf(have); err != nil || unknown != nil || digest == other.Digest {
			t.Errorf("%s: another user name is no change: %v %v", version, err, unknown)
		}
	}
}

func TestTalosQuotesNoFilledValue(t *testing.T) {
	_, err := referring(t, "v1.14.1", "apiVersion: v1alpha1\nkind: ResolverConfig\nnameservers: [{address: ${A}}]\n", map[string]string{"A": "canary"})
	if err == nil || strings.Contains(err.Error(), "canary") {
		t.Error(err)
	}
}

func TestLogsHideTheValueThatANodeStillHas(t *testing.T) {
	for _, version := range []string{"v1.13.5", "v1.14.1"} {
		have, err := referring(t, version, timeAndLogin, map[string]string{"A": "canary.example.org", "B": "password"})
		if err != nil {
			t.Fatal(err)
		}

		for _, now := range []string{"next.example.org", ""} {
			e := talostest.Estate(t)
			e.Talos.Version = version
			e.Talos.Patches.ControlPlane = []string{talostest.Write(t, e, "p.yaml", timeAndLogin)}
			e.Secrets.Values = map[string]estate.SecretValue{"A": {}, "B": {}}
			r, err := NewRenderer(e.Reading(func(string) (string, bool) { return now, now != "" }), talostest.Bundle(t))
			if err != nil {
				t.Fatal(err)
			}

			got := r.SecretsOn("staging-cp-1", have.Bytes()).From("staging-cp-1 asks canary.example.org")
			if !strings.HasPrefix(got, "staging-cp-1 asks ") || strings.Contains(got, "canary") {
				t.Errorf("%s, with the value %q: %s", version, now, got)
			}
		}
	}
}
