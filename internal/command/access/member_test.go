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
	"k8s.io/client-go/tools/clientcmd"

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

// checkout opens a checkout with an age key as the only variable.
func checkout(t *testing.T, issued time.Time, api string, talos bool) *session.Session {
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
	s := checkout(t, time.Now(), "https://172.16.0.3:6443", true)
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
		"they expired on":     checkout(t, time.Now().Add(-vault.CredentialsLifetime-time.Hour), "https://172.16.0.3:6443", false),
		"do not fit the file": checkout(t, time.Now(), "https://10.0.0.3:6443", false),
	} {
		_, err := Enter(t.Context(), s, Database{}, []string{"true"}, nil, nil, nil)
		for _, want := range []string{why, "pull the newest people/ada.age", "ask an admin to run `bastide up "} {
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want %q", err, want)
			}
		}
	}
}

func TestTalosctlIsRefusedWithTheLineThatAllowsIt(t *testing.T) {
	s := checkout(t, time.Now(), "https://172.16.0.3:6443", false)
	_, noConfig := Talosconfig(t.Context(), s, CredentialLife)
	_, noDoor := Enter(t.Context(), s, Database{}, []string{"/usr/local/bin/talosctl", "version"}, nil, nil, nil)
	for _, err := range []error{noConfig, noDoor} {
		if outcome.CodeOf(err) != outcome.Refused || !strings.Contains(err.Error(), "add `talos: true` to ada in people") {
			t.Errorf("got %v", err)
		}
	}
}

func TestOIDCKubeconfigHasNoCertificate(t *testing.T) {
	s := checkout(t, time.Now(), "https://172.16.0.3:6443", false)
	if _, err := OIDCKubeconfig(t.Context(), s); outcome.CodeOf(err) != outcome.Refused {
		t.Errorf("without a provider: %v", err)
	}
	s.Estate.Kubernetes.OIDC = &estate.OIDC{Issuer: "https://login.example.org", ClientID: "kube", Username: "email"}
	c, err := s.Credentials()
	must(t, err)
	c.Access.PublicAPI = netip.MustParseAddrPort("192.0.2.1:6443")
	text, err := OIDCKubeconfig(t.Context(), s)
	must(t, err)
	got, err := clientcmd.RESTConfigFromKubeConfig(text)
	must(t, err)
	const args = "oidc-login get-token --oidc-issuer-url=https://login.example.org --oidc-client-id=kube --oidc-extra-scope=email"
	if got.Host != "https://192.0.2.1:6443" || len(got.CAData) == 0 || strings.Join(got.ExecProvider.Args, " ") != args ||
		strings.Contains(string(text), "client-key") || strings.Contains(string(text), "client-certificate") {
		t.Errorf("got:\n%s", text)
	}
}
