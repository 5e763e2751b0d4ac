package secretref

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	kubernetes "sigs.k8s.io/yaml"

	"bastide/internal/estate"
	"bastide/internal/input"
	"bastide/internal/outcome"
)

// declaring is an estate in which the secret X has a value.
func declaring(value string) *estate.Estate {
	e := estate.Estate{Secrets: estate.Secrets{Values: map[string]estate.SecretValue{"X": {}}}}
	return e.Reading(func(string) (string, bool) { return value, true })
}

func asJSON(t *testing.T, value any) string {
	t.Helper()
	text, err := json.Marshal(value)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// filledAs gives the first document of a filled text.
func filledAs(t *testing.T, kind Kind, text, value string) map[string]any {
	t.Helper()
	out, err := Fill(declaring(value), kind, "f.yaml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	documents, err := input.Documents(out)
	if err != nil {
		t.Fatal(err)
	}
	got, err := input.JSON(documents[0])
	if err != nil {
		t.Fatal(err)
	}
	return got.(map[string]any)
}

var hardValues = []string{"plain", `a: "b" #c`, "it's", "one\n---\nkind: Two\n", " padded ", "0755", "yes", "null", "*a &b !c", "${X}", `\n\`,
	"é\u2028😀", "{[,]}"}

func TestAValueStaysTextInEveryStyle(t *testing.T) {
	const text = "plain: ${X}\nsingle: '${X}'\ndouble: \"${X}\"\nflow: [K=${X}, {a: ${X}}]\nblock: |\n  <${X}>\nfallback: ${X:=other}\n" +
		"anchor: &a ${X}\nalias: *a\nescape: $${X}\nshell: ${HOME} $${HOME} $X\nnumber: 0755\nword: yes\n"
	for _, v := range hardValues {
		want := map[string]any{"plain": v, "single": v, "double": v, "flow": []any{"K=" + v, map[string]any{"a": v}}, "block": "<" + v + ">\n",
			"fallback": v,
			"anchor":   v, "alias": v, "escape": "${X}", "shell": "${HOME} $${HOME} $X", "number": 0o755, "word": true}
		for _, saved := range []string{text, "\ufeff" + strings.ReplaceAll(text, "\n", "\r\n")} {
			if got := asJSON(t, filledAs(t, Values, saved, v)); got != asJSON(t, want) {
				t.Errorf("%q gives\n%s", v, got)
			}
		}
	}
}

func TestAValueStaysTextInManifestsAndJSONInsideAText(t *testing.T) {
	const patch = "apiVersion: v1alpha1\nkind: KubeInlineManifestConfig\nname: s\nmanifest: |\n  apiVersion: v1\n  kind: Secret\n  metadata: " +
		"{name: a}\n" +
		"  stringData:\n    a: ${X}\n    json: '{\"password\": \"${X}\"}'\n"
	for _, v := range hardValues {
		var secret struct{ StringData map[string]string }
		var inner struct{ Password string }
		if err := kubernetes.Unmarshal([]byte(filledAs(t, Patch, patch, v)["manifest"].(string)), &secret); err != nil {
			t.Fatal(v, err)
		}
		if err := json.Unmarshal([]byte(secret.StringData["json"]), &inner); err != nil || secret.StringData["a"] != v || inner.Password != v {
			t.Errorf("%q gives %q: %v", v, secret.StringData, err)
		}
	}
}

func TestFillKeepsLinesAndFilesWithoutReferences(t *testing.T) {
	for _, text := range []string{"# ${X}\na: ${HOME}\n", "a: [", "expr: |\n  {{ $value }}\n", "a: '{{ b }}'\n",
		"apiVersion: isindir.github.com/v1alpha3\nkind: SopsSecret\nspec: {a: 'ENC[AES256_GCM,data:A]'}\n"} {
		if got, err := Fill(declaring("v"), Manifest, "f.yaml", []byte(text)); err != nil || string(got) != text {
			t.Errorf("%q gives %q: %v", text, got, err)
		}
	}
	out, _ := Fill(declaring("one\ntwo\nthree"), Patch, "f.yaml", []byte("a: ${X}\n\n---\n# comment\nb: c\n"))
	if documents, err := input.Documents(out); err != nil || documents[1].Content[0].Content[0].Line != 5 {
		t.Errorf("b is not on line 5 of %q: %v", out, err)
	}
}

const aSecret = "apiVersion: v1\nkind: Secret\nmetadata: {name: a}\n"

func TestFillRefuses(t *testing.T) {
	for text, want := range map[string]string{
		aSecret + "data: {a: '${X}'}\n":                          "f.yaml:4: the secret X is not base64",
		"apiVersion: v1\nkind: Secret\nmetadata: {name: ${X}}\n": "f.yaml:3 has the secret X in a key or a name",
		"a:\n  ${X}: b\n":                                             "f.yaml:2 has the secret X in a key or a name",
		"a: ${X:0:3}\n":                                               "f.yaml:1 changes the secret X",
		"a: ${X}\na: CANARY\n":                                        "f.yaml cannot be read",
		"a: b\nc: {{ CANARY }}\n":                                     "f.yaml:2 is a template",
		"a: {{ .Values.a }}-CANARY\n":                                 "f.yaml:1 is a template",
		"a:\n{% if b %}\n  c: d\n{% endif %}\n":                       "f.yaml:2 is a template",
		"a:\n%{ for b in c ~}\n  - ${b}\n%{ endfor ~}\n":              "f.yaml:2 is a template",
		"{{- if .Values.on }}\na: b\n{{- else }}\na: c\n{{- end }}\n": "f.yaml:1 is a template",
		"user: ENC[AES256_GCM,data:A]\nl:\n- token: ENC[AES256_GCM,data:CANARY]\n": `--extract '["l"][0]["token"]' f.yaml`,
	} {
		_, err := Fill(declaring("CANARY!"), Manifest, "f.yaml", []byte(text))
		if outcome.CodeOf(err) != outcome.Refused || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "CANARY") {
			t.Errorf("%q gives %v, want %s", text, err, want)
		}
	}
	if got := filledAs(t, Manifest, aSecret+"data: {a: '${X}'}\n", "YQ=="); asJSON(t, got["data"]) != `{"a":"YQ=="}` {
		t.Errorf("base64 in data gives %v", got)
	}
}

func TestCheckNamesWhatIsProbablyNotMeant(t *testing.T) {
	const pod = "apiVersion: v1\nkind: Pod\nmetadata: {name: a}\nspec:\n  containers:\n  - "
	for _, c := range []struct {
		kind       Kind
		text, want string
	}{
		{Patch, "password: CANARY\n", "f.yaml:1:11: has a password in the clear (password)"},
		{Patch, "environment: [TS_AUTHKEY=CANARY]\n", "password in the clear"},
		{Patch, "variables: {https_proxy: 'http://u:CANARY@proxy:1'}\n", "password in the clear"},
		{Patch, "headers: {Authorization: Bearer CANARY}\n", "password in the clear"},
		{Patch, "cluster:\n  inlineManifests:\n  - contents: |\n      kind: Secret\n      stringData: {token: CANARY}\n", "f.yaml:5:"},
		{Values, "auth: {adminPassword: CANARY}\n", "(auth.adminPassword)"},
		{Manifest, aSecret + "data: {password: Q0FOQVJZ}\n", "password in the clear"},
		{Manifest, pod + "env: [{name: DB_PASSWORD, value: CANARY}]\n", "password in the clear"},
		{Patch, "password: ${REGISTRY_TOKEN}\n", "does not fill in (${REGISTRY_TOKEN})"},
		{Patch, "nameservers: [${dns}]\n", "does not fill in (${dns})"},
		{Patch, "files:\n- content: |\n    a=b\n    token=${TOKEN}\n", "does not fill in (${TOKEN})"},
		{Patch, "password: $X\n", "without braces ($X)"},
		{Values, "password: op://vault/CANARY/password\n", "another tool"},
		{Patch, "hostname: '{{ .name }}'\n", "looks like a template"},
		{Patch, "a: b\n# {% if c %}\n", "f.yaml:2:1: looks like a template"},
		{Values, "a: ${var.domain}\n", "looks like a template"},
		{Values, "password: '{{ vault_password }}'\n", "looks like a template"},
		{Manifest, pod + "image: '{{ .Values.image }}'\n", "looks like a template"},

		{Patch, "password: ${X}\nproxy: http://u:${X}@proxy\nescaped: $${Y}\n", ""},
		{Values, "existingSecret: a-secret\nsecretName: tls-1\npasswordKey: password\nautomountServiceAccountToken: 'true'\npassword: ''\n" +
			"tokenFile: /var/token\nsecretKeys: {adminPassword: postgres-password}\nsecretKey: redis-password\nname: '{{ .Release.Name }}'\n", ""},
		{Manifest, pod + "command: [sh, -c, 'echo ${HOME}']\n    args: ['--password=$(PASSWORD)']\n", ""},
		{Manifest, "apiVersion: v1\nkind: ConfigMap\ndata:\n  run.sh: |\n    cd ${HOME}\n    ls\n  d.json: '{\"a\": \"${DS}\"}'\n  legend: '{{pod}}'\n",
			""},
		{Manifest, "apiVersion: monitoring.coreos.com/v1\nkind: PrometheusRule\nspec: {summary: '{{ $labels.pod }} is down'}\n", ""},
		{Values, "client_secret: $__file{/etc/a}\ntoken: secret:a:token\napiKeySecretKey: S3_KEY\n", ""},
		{Manifest, "apiVersion: kyverno.io/v1\nkind: ClusterPolicy\ngenerate: {apiVersion: v1, kind: Secret, namespace: '{{request.name}}'}\n", ""},
		{Manifest, "apiVersion: argoproj.io/v1alpha1\nkind: ApplicationSet\nspec: {template: {metadata: {name: '{{cluster}}'}}}\n", ""},
	} {
		e := declaring("v")
		e.Dir = t.TempDir()
		if err := os.WriteFile(filepath.Join(e.Dir, "f.yaml"), []byte(c.text), 0o600); err != nil {
			t.Fatal(err)
		}
		files := []string{"f.yaml"}
		switch c.kind {
		case Patch:
			e.Talos.Patches.Nodes = map[string][]string{"a": files}
		case Values:
			e.GitOps = &estate.GitOps{ValuesFiles: files}
		case Manifest:
			e.Addons.Manifests = []estate.Manifests{{Name: "a", Files: files}}
		}
		e.Addons.Charts = []estate.Chart{{Name: "b", Values: map[string]any{"used": "${X}"}}}
		warnings, err := Check(e)
		got := warnings.Error()
		if err != nil || len(warnings) != min(1, len(c.want)) || !strings.Contains(got, c.want) || strings.Contains(got, "CANARY") {
			t.Errorf("%q gives %q, want %q: %v", c.text, got, c.want, err)
		}
	}
}

func TestCheckReadsTheValuesOfTheEstateFile(t *testing.T) {
	e := declaring("v")
	e.Addons.Charts = []estate.Chart{{Name: "b", Values: map[string]any{"password": "CANARY"}}}
	warnings, err := Check(e)
	got := warnings.Error()
	if err != nil || !strings.HasPrefix(got, "the values of b: has a password") || !strings.Contains(got, "secrets.values.X: is not used") {
		t.Errorf("%s: %v", got, err)
	}
}

func TestValue(t *testing.T) {
	for _, c := range []struct{ data, key, want, wrong string }{
		{"a b \r\n", "", "a b ", ""},
		{"a\r\nb\r\n", "", "a\r\nb\r\n", ""},
		{"\xff\xfea\x00\r\x00\n\x00", "", "a", ""},
		{`{"a": "b\n", "port": 5432}`, "a", "b\n", ""},
		{`{"a": "b\n", "port": 5432}`, "port", "5432", ""},
		{`{"a": null}`, "a", "", "empty"},
		{`{"a": "CANARY"}`, "b", "", "no key b"},
		{"CANARY", "b", "", "not a JSON object"},
		{"\n", "", "", "empty"},
		{"\x89CANARY", "", "", "not text"},
	} {
		got, err := Value([]byte(c.data), c.key)
		if got != c.want || (err == nil) != (c.wrong == "") ||
			(err != nil && (!strings.Contains(err.Error(), c.wrong) || strings.Contains(err.Error(), "CANARY"))) {
			t.Errorf("%q gives %q: %v", c.data, got, err)
		}
	}
}
