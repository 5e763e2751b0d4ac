package estatetest

import (
	"crypto/ed25519"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"filippo.io/age"
	"golang.org/x/crypto/ssh"
	jsonpatch "gopkg.in/evanphx/json-patch.v4"
	"sigs.k8s.io/yaml"

	"bastide/internal/estate"
)

const smallestFile = `apiVersion: bastide/v1
kind: Estate
name: staging
scaleway: {project: 11111111-1111-4111-8111-111111111111, region: fr-par, zones: [fr-par-1]}
talos: {version: v1.13.5, snapshot: talos, diskEncryption: false}
kubernetes: {version: 1.35.12}
network: {cidr: 172.16.0.0/22}
admin:
  cidrs: [198.51.100.7/32]
  sshKeys: [ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIU4iuVzrmvsScxT00jocBpiiEcqjE+8doGxCaJd4rbI]
controlPlane: {count: 1, type: PLAY2-NANO}
pools: [{name: web, count: 1, type: PLAY2-MICRO}]
addons: {defaults: false, storage: {keepDeleted: never}}
backup: {enabled: false, postgres: false, holdAddOns: false, points: {daily: 0, weekly: 0}}
maintenance: {inCluster: false, snapshots: false, defragment: false}
store: {bucket: staging-own}
secrets: {recipients: [age10e40esrxsw2a3ds84sxh09jmejd82nz6hx780amfe6q6mewhy47q78jat8]}
`

// These are patches of the file.
const (
	Database = "services: {postgres: {type: DB-DEV-S, databases: [app], users: [{name: app}]}}"
	Backups  = "{addons: {storage: {enabled: true}}, backup: {enabled: true, volumes: true}}"
)

// Write writes a file into the environment, and returns its path.
func (w *World) Write(name, text string) string {
	w.Helper()
	path := filepath.Join(w.Dir, name)
	w.Must(os.WriteFile(path, []byte(text), 0o600))
	return path
}

// Patch merges YAML into the estate's file. The value null removes a field.
func (w *World) Patch(patch string) {
	w.Helper()
	change, err := yaml.YAMLToJSON([]byte(patch))
	w.Must(err)
	text, err := os.ReadFile(filepath.Join(w.Dir, estate.FileName))
	w.Must(err)

	text, err = yaml.YAMLToJSON(text)
	w.Must(err)
	text, err = jsonpatch.MergePatch(text, change)
	w.Must(err)
	text, err = yaml.JSONToYAML(text)
	w.Must(err)

	w.Write(estate.FileName, string(text))
}

// OnlyPerson makes somebody with new keys the only entry of people, and returns the path of their age identity.
func (w *World) OnlyPerson(name, role string) string {
	w.Helper()
	identity, err := age.GenerateX25519Identity()
	w.Must(err)
	public, _, err := ed25519.GenerateKey(nil)
	w.Must(err)
	key, err := ssh.NewPublicKey(public)
	w.Must(err)

	line := strings.TrimSpace(string(ssh.MarshalAuthorizedKey(key)))
	w.Patch(fmt.Sprintf("people: [{name: %s, role: %s, ageKey: %s, sshKey: %s}]", name, role, identity.Recipient(), line))
	w.Patch("acknowledged: [people.sshKey=" + name + "]")
	return w.Write(name+".identity", identity.String())
}

// RecordHostKey makes up a host key for the existing bastion, because people's credentials contain one. It also sets
// talosApi: onDemand, so that no survey opens an early door, which would use the real network.
func (w *World) RecordHostKey() {
	w.Helper()
	const key = "ssh-ed25519 AAAAC3NzaC1lZDI1NTE5AAAAIIU4iuVzrmvsScxT00jocBpiiEcqjE+8doGxCaJd4rbI"
	w.Patch("admin: {talosApi: onDemand}")

	var list struct{ Gateways []struct{ ID string } }
	w.Must(yaml.Unmarshal([]byte(w.Scaleway("GET", "/vpc-gw/v2/zones/fr-par-1/gateways", "")), &list))
	w.Must(os.MkdirAll(filepath.Join(w.Dir, ".bastide"), 0o700))
	w.Write(".bastide/known_hosts", "gateway-"+list.Gateways[0].ID+" "+key+"\n")
}
