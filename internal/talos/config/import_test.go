package config

import (
	"encoding/base64"
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/talos/talostest"
)

// Each node has one setting that the file lacks. It is refused until the file follows the advice.
func TestImportable(t *testing.T) {
	patch := func(text string) func(*estate.Estate) {
		return func(e *estate.Estate) {
			e.Talos.Patches.ControlPlane = []string{talostest.Write(t, e, "own.yaml", text)}
		}
	}
	key := patch("apiVersion: v1alpha1\nkind: VolumeConfig\nname: EPHEMERAL\nencryption: {provider: luks2, keys: [{slot: 0, static: {passphrase: hidden}}]}\n---\n" +
		"apiVersion: v1alpha1\nkind: VolumeConfig\nname: STATE\nencryption: {provider: luks2, keys: [{slot: 0, nodeID: {}}]}\n")
	volume := patch("apiVersion: v1alpha1\nkind: UserVolumeConfig\nname: data\nvolumeType: directory\n")
	external := patch("cluster: {externalCloudProvider: {enabled: true}}\n")
	noProxy, noPlugIn := patch("cluster: {proxy: {disabled: true}}\n"), patch("cluster: {network: {cni: {name: none}}}\n")
	open := func(e *estate.Estate) {
		noPlugIn(e)
		e.Talos.Patches.All = []string{talostest.Write(t, e, "open.yaml",
			"apiVersion: v1alpha1\nkind: NetworkRuleConfig\nname: vxlan\nportSelector: {ports: [8472], protocol: udp}\ningress: [{subnet: 172.16.0.0/22}]\n")}
	}
	earlier := func(e *estate.Estate) { e.Kubernetes.Version = "1.36.1" }
	plain := func(*estate.Estate) {}
	newer := func(e *estate.Estate) {
		e.Talos.Version = "v1.14.1"
		e.Talos.DiskEncryption = new(true)
	}

	file := func(change func(*estate.Estate)) (*Renderer, string) {
		e := talostest.Estate(t)
		e.Talos.Version = "v1.13.5"
		e.Talos.DiskEncryption = new(false)
		e.ControlPlane.Ephemeral = nil
		change(e)
		r, err := NewRenderer(e, talostest.Bundle(t))
		if err != nil {
			t.Fatal(err)
		}
		all, err := r.All(testAddresses(e))
		if err != nil {
			t.Fatal(err)
		}
		return r, string(all[0].Bytes())
	}
	check := func(r *Renderer, node, says string) {
		t.Helper()
		err := r.Importable(r.nodes[0], []byte(node))
		if says == "" && err != nil || says != "" && (outcome.CodeOf(err) != outcome.Refused || !strings.Contains(err.Error(), says)) {
			t.Errorf("got %v, want %q", err, says)
		}
	}
	for says, c := range map[string][3]func(*estate.Estate){ // the node, a wrong file, and a right one
		"diskEncryption: false":  {key, func(e *estate.Estate) { e.Talos.DiskEncryption = new(true) }, plain},
		"not on its second":      {plain, func(e *estate.Estate) { e.ControlPlane.Ephemeral = &estate.Disk{Size: 20e9} }, plain},
		"UserVolumeConfig/data":  {volume, plain, volume},
		"externalCloudProvider":  {external, plain, external},
		"kube-proxy is off":      {noProxy, plain, noProxy},
		"its network plug-in is": {noPlugIn, plain, open},
		"NetworkRuleConfig":      {noPlugIn, noPlugIn, open},
		"version: 1.36.1":        {earlier, plain, earlier},
	} {
		_, node := file(c[0])
		wrong, _ := file(c[1])
		check(wrong, node, says)
		right, _ := file(c[2])
		check(right, node, "")
	}
	for _, form := range []func(*estate.Estate){plain, newer} {
		r, node := file(form)
		worker, _ := r.Last("staging-system-1")
		check(r, node, "")
		check(r, string(worker.Bytes()), "its type is worker")
		check(r, strings.ReplaceAll(node, testAddresses(r.estate).Endpoint(), "https://kube.example.org:6443"), "its cluster endpoint is")
		check(r, strings.ReplaceAll(node, r.bundle.Machine().Secrets.SecretboxEncryptionSecret, base64.StdEncoding.EncodeToString(make([]byte, 32))), "another secretbox key")
	}
}

func TestARemovedManifestIsNotShown(t *testing.T) {
	const object = `"{apiVersion: v1, kind: Secret, metadata: {name: a}, stringData: {key: hush}}"`
	for version, patch := range map[string]string{
		"v1.13.5": "cluster: {inlineManifests: [{name: theirs, contents: " + object + "}]}\n",
		"v1.14.1": "apiVersion: v1alpha1\nkind: KubeInlineManifestConfig\nname: theirs\nmanifest: " + object + "\n",
	} {
		e := talostest.Estate(t)
		e.Talos.Version = version
		want, err1 := render(t, e, "staging-cp-1")
		e.Talos.Patches.ControlPlane = append(e.Talos.Patches.ControlPlane, talostest.Write(t, e, "own.yaml", patch))
		have, err2 := render(t, e, "staging-cp-1")
		change, err := Compare(have.Bytes(), want.Bytes())
		if text := strings.Join(change.Lines, "\n"); !strings.Contains(text, "theirs") || strings.Contains(text, "hush") {
			t.Error(version, text, err1, err2, err)
		}
	}
}
