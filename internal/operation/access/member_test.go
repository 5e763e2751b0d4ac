package access

import (
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"filippo.io/age"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/session"
	"bastide/internal/vault"
)

// The admin's SSH key is in a home directory that the member does not have.
const teamFile = `apiVersion: bastide/v1
kind: Estate
name: prod
scaleway: {project: 11111111-1111-4111-8111-111111111111, region: fr-par, zones: [fr-par-1]}
secrets: {recipients: [age10e40esrxsw2a3ds84sxh09jmejd82nz6hx780amfe6q6mewhy47q78jat8]}
talos: {version: v1.13.5}
kubernetes: {version: 1.36.3}
network: {cidr: 172.16.0.0/22}
admin: {cidrs: [198.51.100.7/32], sshKeys: [~/.ssh/of-the-admin.pub]}
controlPlane: {count: 1, type: PLAY2-NANO}
people: [{name: ada, role: reader, talos: %t, ageKey: %s}]
`

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// member opens a checkout with an age key as the only variable.
func member(t *testing.T, issued time.Time, api string, talos bool) *session.Session {
	t.Helper()
	dir := t.TempDir()
	key, err := age.GenerateX25519Identity()
	must(t, err)
	must(t, os.WriteFile(filepath.Join(dir, estate.FileName), fmt.Appendf(nil, teamFile, talos, key.Recipient()), 0o600))
	s, err := session.Open(session.Config{Path: dir, Need: estate.Door, Quiet: true, Notice: func(text string) { t.Error(text) },
		LookupEnv: func(name string) (string, bool) {
			value, set := map[string]string{vault.IdentityVariable: key.String()}[name]
			return value, set
		}})
	must(t, err)
	bundle, err := s.Vault().New("v1.13.5", issued)
	must(t, err)
	c, err := bundle.Issue(s.Estate.People[0], vault.Access{Bastion: netip.MustParseAddrPort("127.0.0.1:1"), API: api, Nodes: []vault.NodeAddress{
		{Name: "prod-cp-1", Address: netip.MustParseAddr("172.16.0.4"), ControlPlane: true},
		{Name: "prod-web-1", Address: netip.MustParseAddr("172.16.0.5")}}}, issued)
	must(t, err)
	must(t, s.Vault().People().Write(c, key.Recipient().String()))
	return s
}

func TestMemberNeedsOnlyAnAgeKey(t *testing.T) {
	s := member(t, time.Now(), "https://172.16.0.3:6443", true)
	text, err := Kubeconfig(t.Context(), s, CredentialLife)
	if err != nil || !strings.Contains(string(text), "server: https://172.16.0.3:6443") || !strings.Contains(string(text), "current-context: ada@prod") {
		t.Errorf("%v:\n%s", err, text)
	}
	text, err = Talosconfig(t.Context(), s, CredentialLife)
	if err != nil || !strings.Contains(string(text), "172.16.0.4") || strings.Contains(string(text), "172.16.0.5") {
		t.Errorf("%v:\n%s", err, text)
	}
}

func TestStaleCredentialsAreRefusedOffline(t *testing.T) {
	for why, s := range map[string]*session.Session{
		"they expired on":     member(t, time.Now().Add(-vault.CredentialsLifetime-time.Hour), "https://172.16.0.3:6443", false),
		"do not fit the file": member(t, time.Now(), "https://10.0.0.3:6443", false),
	} {
		_, err := Enter(t.Context(), s, []string{"true"}, nil, nil, nil)
		for _, want := range []string{why, "pull the newest people/ada.age", "ask an admin to run `bastide up "} {
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want %q", err, want)
			}
		}
	}
}

func TestTalosctlIsRefusedWithTheLineThatAllowsIt(t *testing.T) {
	s := member(t, time.Now(), "https://172.16.0.3:6443", false)
	_, noConfig := Talosconfig(t.Context(), s, CredentialLife)
	_, noDoor := Enter(t.Context(), s, []string{"/usr/local/bin/talosctl", "version"}, nil, nil, nil)
	for _, err := range []error{noConfig, noDoor} {
		if outcome.CodeOf(err) != outcome.Refused || !strings.Contains(err.Error(), "add `talos: true` to ada in people") {
			t.Errorf("got %v", err)
		}
	}
}
