package secretref

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"bastide/internal/estate"
)

// checked returns the warnings and the error of Check, for an estate with some files.
func checked(t *testing.T, addons estate.Addons, files map[string]string) (warned, refused string) {
	t.Helper()
	e := declaring("v")
	e.Dir = t.TempDir()
	e.Addons = addons
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(e.Dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	warnings, err := Check(e)
	if err != nil {
		refused = err.Error()
	}
	return warnings.Error(), refused
}

func TestATemplateNeverBecomesAPasswordInSilence(t *testing.T) {
	const refusal, warning = "has a template in place of a secret", "looks like a template"
	for _, c := range []struct{ file, text, want string }{
		{"v.yaml.gotmpl", `password: '{{ requiredEnv "A" }}'`, refusal},
		{"v.yaml.gotmpl", `auth: {token: "{{ .Values.token }}"}`, refusal},
		{"v.yaml", `password: '{{ requiredEnv "A" }}'`, refusal},
		{"v.yaml", `env: [{name: DB_PASSWORD, value: '{{- .Values.a | fetchSecretValue }}'}]`, refusal},
		{"v.yaml", `args: ['--password={{ env "A" | quote }}']`, refusal},
		{"v.yaml", `url: 'postgres://app:{{ requiredEnv "A" }}@db/app'`, refusal},
		{"v.yaml.gotmpl", `host: '{{ .Environment.Name }}.example.org'`, warning},
		{"v.yaml", `host: '{{ requiredEnv "HOST" }}'`, warning},
		{"v.yaml", `password: '{{ .Values.global.password }}'`, warning},
		{"v.yaml.gotmpl", "# {{ env \"A\" }}\nreplicas: 2", ""},
		{"v.yaml", `{existingSecret: '{{ .Release.Name }}', legend: '{{ env }}'}`, ""},
		{"v.yaml", `extra: [{apiVersion: external-secrets.io/v1, kind: ExternalSecret, data: {password: '{{ .password }}'}}]`, ""},
	} {
		addons := estate.Addons{Charts: []estate.Chart{{Name: "a", ValuesFiles: []string{c.file}}}}
		warned, refused := checked(t, addons, map[string]string{c.file: c.text})
		if strings.Contains(refused, refusal) != (c.want == refusal) || strings.Contains(warned, warning) != (c.want == warning) {
			t.Errorf("%s with %s: warned %q, refused %q", c.file, c.text, warned, refused)
		}
	}
}

func TestSecretsOfAKustomization(t *testing.T) {
	const encrypted = "ENC[AES256_GCM,data:A]"
	for _, c := range []struct{ kustomization, input, want string }{
		{"resources: [in]", aSecret + "stringData: {a: '${X}'}", ""},
		{"secretGenerator: [{name: a, literals: ['A=${X}']}]", "", "kustomization.yaml gives a secret of secrets.values to a secretGenerator"},
		{"secretGenerator: [{name: a, envs: [in]}]", "A=${X}", "in gives a secret of secrets.values to a secretGenerator"},
		{"configMapGenerator: [{name: a, files: [in]}]", "# caf\xe9\nA=${X}", "in names a secret of secrets.values, but is not in UTF-8"},
		{"secretGenerator: [{name: a, envs: [in]}]", "A=" + encrypted, `sops decrypt --extract '["A"]' in | bastide`},
		{"secretGenerator: [{name: a, files: [in]}]", `{"data": "` + encrypted + `"}`, "sops decrypt in | bastide"},
		{"resources: [in]", aSecret + "stringData:\n  a: " + encrypted, `'["stringData"]["a"]' in | bastide`},
		{"resources: [in]", aSecret + "data:\n  a: " + encrypted, `'["data"]["a"]' in | base64 -d | bastide`},
	} {
		addons := estate.Addons{Manifests: []estate.Manifests{{Name: "a", Kustomization: "."}}}
		warned, refused := checked(t, addons, map[string]string{"kustomization.yaml": c.kustomization, "in": c.input})
		if warned != "" || (refused == "") != (c.want == "") || !strings.Contains(refused, c.want) {
			t.Errorf("%s with %s: warned %q, refused %q", c.kustomization, c.input, warned, refused)
		}
	}
}

func TestAnUndeclaredVariableInAGeneratorGetsAWarning(t *testing.T) {
	const warning = "has a variable that bastide does not fill in (${KEY})"
	for _, c := range []struct{ kustomization, input, want string }{
		{"secretGenerator: [{name: a, envs: [in]}]", "A=1\nB=${KEY}\n", "in:2:1: " + warning},
		{"secretGenerator: [{name: a, files: [in]}]", "${KEY}\n", "in:1:1: " + warning},
		{"secretGenerator:\n- {name: a, literals: ['A=${KEY}']}", "", "kustomization.yaml:2:1: " + warning},
		{"configMapGenerator: [{name: a, envs: [in]}]", "A=${KEY}", warning},
		{"secretGenerator: [{name: a, envs: [in]}]", "# A=${KEY}\nPASSWORD=hunter2\n", ""},
		{"secretGenerator: [{name: a, files: [in]}]", "#!/bin/sh\necho ${KEY}\n", ""},
	} {
		addons := estate.Addons{Manifests: []estate.Manifests{{Name: "a", Kustomization: "."}}}
		warned, refused := checked(t, addons, map[string]string{"kustomization.yaml": c.kustomization, "in": c.input})
		if refused != "" || strings.Contains(warned, "does not fill in") != (c.want != "") || !strings.Contains(warned, c.want) {
			t.Errorf("%s with %s: warned %q, refused %q", c.kustomization, c.input, warned, refused)
		}
	}
}
