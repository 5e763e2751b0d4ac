package config

import (
	"strings"
	"testing"

	"bastide/internal/talos/talostest"
)

const document = "---\napiVersion: v1alpha1\nkind: "

// secretPatches have CANARY wherever users put secrets.
var secretPatches = map[string]string{
	"v1.14.1": document + `ExtensionServiceConfig
name: tailscale
environment: [TS_AUTHKEY=CANARY]
configFiles: [{content: CANARY, mountPath: /usr/local/etc/a}]
` + document + `EnvironmentConfig
variables: {https_proxy: "http://u:CANARY@proxy.example.org:3128"}
` + document + `KubeInlineManifestConfig
name: s
manifest: "{apiVersion: v1, kind: Secret, metadata: {name: a}, stringData: {k: CANARY}}"
` + document + `KubeExternalManifestConfig
name: e
url: https://me:CANARY@example.org/a.yaml?t=CANARY
headers: {Authorization: Bearer CANARY, name: CANARY}
` + document + `EtcFileConfig
name: a.conf
contents: CANARY
` + document + `RegistryAuthConfig
name: example.org
username: CANARY
password: CANARY
` + document + `KubeletConfig
config: {staticPodURLHeader: {X-Auth: [CANARY]}}
`,
	"v1.13.5": `machine:
  env: {https_proxy: "http://u:CANARY@proxy.example.org:3128"}
  files: [{path: /var/a, op: create, content: CANARY}]
  nodeAnnotations: {a: CANARY}
  registries: {mirrors: {docker.io: {endpoints: ["https://u:CANARY@example.org"]}}}
  logging: {destinations: [{endpoint: "tcp://example.org:1", format: json_lines, extraTags: {key: CANARY}}]}
  pods: [{apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {containers: [{name: a, image: a, args: [CANARY], env: [{name: A, value: CANARY}]}]}}]
cluster:
  extraManifestHeaders: {Token: CANARY}
  inlineManifests: [{name: a, contents: CANARY}]
  etcd: {extraArgs: {initial-cluster-token: CANARY}}
  apiServer: {env: {A: CANARY}}
`,
}

func withPatch(t *testing.T, version, patch string) (Rendered, error) {
	t.Helper()
	e := talostest.Estate(t)
	e.Talos.Version = version
	e.Talos.Patches.ControlPlane = []string{talostest.Write(t, e, "p.yaml", patch)}
	return render(t, e, "staging-cp-1")
}

func TestSecretsOfPatchesAreMasked(t *testing.T) {
	for version, patch := range secretPatches {
		var texts [3][]byte
		for i, p := range []string{"", patch, strings.ReplaceAll(patch, "CANARY", "CANARY2")} {
			c, err := withPatch(t, version, p)
			if err != nil {
				t.Fatal(version, err)
			}
			texts[i] = c.Bytes()
		}
		shown, err := Masked(texts[1])
		if err != nil || strings.Contains(string(shown), "CANARY") || !strings.Contains(string(shown), "@example.org") {
			t.Errorf("%s: %v\n%s", version, err, shown)
		}
		for _, c := range []struct{ have, want, changed int }{
			{0, 1, 0}, {1, 0, 0}, {1, 2, strings.Count(strings.Replace(patch, "?t=CANARY", "", 1), "CANARY")},
		} {
			change, err := Compare(texts[c.have], texts[c.want])
			text := strings.Join(change.Lines, "\n")
			if err != nil || strings.Contains(text, "CANARY") || !strings.Contains(text, "******") || strings.Count(text, "(changed)") != c.changed {
				t.Errorf("%s, %+v: %v\n%s", version, c, err, text)
			}
		}
	}
}

func TestErrorsOfPatchesShowNoSecret(t *testing.T) {
	for patch, want := range map[string]string{
		"machine:\n  env: CANARY-of-some-length\n":                                                  "p.yaml:2",
		"machine:\n  env:\n    A: *CANARY\n":                                                        "in quotes",
		"machine:\n  env:\n    A: !!int CANARY\n":                                                   "p.yaml",
		"machine:\n  env:\n    A: {{ CANARY }}\n":                                                   "p.yaml",
		"machine:\n  env: {A: b}\n  files: [{content:CANARY}]\n":                                    "p.yaml:3",
		"cluster: {extraManifests: CANARY}\n":                                                       "p.yaml:1",
		document + "KmsgLogConfig\nname: a\nurl: 'tcp://u:CANARY@a:b/'\n":                           "p.yaml",
		document + "ExtensionServiceConfig\nname: a\nenvironment: A=CANARY\n":                       "p.yaml",
		"cluster: {externalCloudProvider: {enabled: true, manifests: ['://u:CANARY@a']}}\n":         "p.yaml",
		"machine: {network: {interfaces: [{interface: wg0, wireguard: {privateKey: CANARY00}}]}}\n": `wrong key "******" length`,
		document + "ContainerConfig\nname: a\nimage: a:1\nenvironment: [CANARY]\n":                  "KEY=value",
	} {
		version := "v1.13.5"
		if strings.HasPrefix(patch, document) {
			version = "v1.14.1"
		}
		_, err := withPatch(t, version, patch)
		if err == nil || strings.Contains(err.Error(), "CANAR") || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q and no value", patch, err, want)
		}
	}
}

// What bastide and Talos write themselves is hidden only if it is of the secrets bundle.
func TestOwnSettingsAreShown(t *testing.T) {
	for version := range secretPatches {
		c, err := withPatch(t, version, "")
		if err != nil {
			t.Fatal(err)
		}
		shown, err := Masked(c.Bytes())
		if err != nil {
			t.Fatal(err)
		}
		for line := range strings.Lines(string(shown)) {
			key, _, _ := strings.Cut(strings.TrimLeft(line, " -"), ":")
			if strings.Contains(line, "******") &&
				!strings.Contains(" token key crt cert id secret clusterID clusterSecret secretboxEncryptionSecret privateKey ", " "+key+" ") {
				t.Errorf("%s hides %s", version, line)
			}
		}
		change, err := Compare([]byte("version: v1alpha1\nmachine: {type: worker}\ncluster: {clusterName: a}\n"), c.Bytes())
		for _, s := range talostest.Bundle(t).Secrets() {
			if err != nil || strings.Contains(strings.Join(change.Lines, "\n")+string(shown), s.Reveal()) {
				t.Fatalf("%s: a secret of the bundle is shown, or %v", version, err)
			}
		}
	}
}
