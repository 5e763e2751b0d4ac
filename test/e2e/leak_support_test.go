//go:build cluster || soak

package e2e

import (
	"encoding/base64"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"bastide/internal/door"
	"bastide/internal/estate"
	"bastide/internal/rehearsal"
	"bastide/internal/vault"
)

const patchSecret = "canary-of-a-patch"

// secretDocuments have a secret where users put theirs.
const secretDocuments = `---
apiVersion: v1alpha1
kind: ExtensionServiceConfig
name: tailscale
environment: [TS_AUTHKEY=` + patchSecret + `]
configFiles: [{content: ` + patchSecret + `, mountPath: /usr/local/etc/a}]
---
apiVersion: v1alpha1
kind: RegistryMirrorConfig
name: registry.example.org
endpoints: [{url: "https://me:` + patchSecret + `@mirror.example.org"}]
`

// keysInVariables gives the commands their private keys as CI does, and returns them and the API key.
func keysInVariables(t *testing.T, p *rehearsal.Play) []string {
	t.Helper()
	age, err := os.ReadFile(filepath.Join(p.Stage.Dir, "age-identity.txt"))
	succeeds(t, err)
	ssh, err := os.ReadFile(filepath.Join(p.Stage.Dir, "ssh_ed25519"))
	succeeds(t, err)
	_, key, _ := strings.Cut(strings.TrimSpace(string(age)), "AGE-SECRET-KEY-")
	encoded := base64.StdEncoding.EncodeToString(ssh)
	p.Further = append(p.Further, vault.IdentityVariable+"=AGE-SECRET-KEY-"+key, door.IdentityVariable+"="+encoded)
	return []string{key, encoded, strings.Split(string(ssh), "\n")[3], p.Access.SecretKey}
}

// supportOfAnIllNode returns the archives of support for a node that is not well, and for a patch that
// stops status. It checks that support changes nothing.
func supportOfAnIllNode(t *testing.T, p *rehearsal.Play, e *estate.Estate) string {
	t.Helper()
	env := p.Stage.Env
	node := e.Nodes()[0].Name
	play(t, p, 0, "node", "cordon", env, node)
	before, err := p.Writes(t.Context())
	succeeds(t, err)
	archive := func(want ...string) string {
		file := filepath.Join(t.TempDir(), "support.tar.gz")
		said := play(t, p, 0, "support", env, "--out", file, "--debug")
		content, err := exec.Command("tar", "-xzvOf", file).CombinedOutput()
		succeeds(t, err)
		for _, w := range append(want, "/estate.yaml", "/plan.txt", "TS_AUTHKEY=******", `"phase":"begun"`, node+"/dmesg.log",
			node+"/logs/kubelet.log", node+"/services.txt", node+"/events.txt", "ServiceStateEvent") {
			if !strings.Contains(string(content), w) {
				t.Errorf("the archive lacks %s:\n%.2000s", w, content)
			}
		}
		return said + string(content)
	}
	all := archive("Nothing is missing", "/status.json")
	patch := filepath.Join(env, "patches", "common.yaml")
	text, err := os.ReadFile(patch)
	succeeds(t, err)
	succeeds(t, os.WriteFile(patch, append(text, "skipFallback: "+patchSecret+"\n"...), 0o600))
	all += archive("missing: status")
	succeeds(t, os.WriteFile(patch, text, 0o600))
	if after, err := p.Writes(t.Context()); err != nil || after != before {
		t.Errorf("support changed something: %d calls before, %d after, %v", before, after, err)
	}
	return all
}
