package mask

import (
	"strings"
	"testing"
)

func TestAddresses(t *testing.T) {
	for value, want := range map[string]string{
		"https://me:pw@example.org/a":    "https://******@example.org/a",
		"https://token@example.org":      "https://******@example.org",
		"https://me:p/w@x@example.org/a": "https://******@example.org/a",
		"https://example.org/a?b=c&d=e":  "https://example.org/a?b=******&d=******",
		"me:pw@proxy.example.org:3128":   "******@proxy.example.org:3128",

		"https://example.org:8443/a@1.0/b": "", "ssh://git@example.org/a.git": "", "example.org/a:1@sha256:0123456789abcdef": "",
		"a:1@sha256:0123456789abcdef": "", "git@example.org:a.git": "",
	} {
		if want == "" {
			want = value
		}
		if got := Addresses(value); got != want {
			t.Errorf("%s gives %s, want %s", value, got, want)
		}
	}
}

func TestLoginsKeepsJSONWhole(t *testing.T) {
	got := Logins(`{"a":"https://me:pw@x/?page=1&X-Amz-Signature=abc","b":"https://y","c":"z@y"}`)
	if want := `{"a":"https://******@x/?page=1&X-Amz-Signature=******","b":"https://y","c":"z@y"}`; got != want {
		t.Error(got)
	}
}

func TestRulesHideWhatTheyDoNotName(t *testing.T) {
	rules := Allow(map[string]string{"A": "name env=", "A.flags": "*", "A|B.deep.**": "port"})
	docs, err := Documents([]byte(`# hush
name: a # hush
env: [K=hush, hushhush=]
flags: {v: 2, token: hush, token-file: /a, tls-key: hush}
deep: {a: [{port: 1, pin: 4242}]}
other: {name: hush, on: true, tagged: !hush , slip:hush, {hush}: 1, K=hush: ""}
`))
	if err != nil {
		t.Fatal(err)
	}
	rules.Node("A", docs[0])
	text, err := Encode(docs)
	if got := string(text); err != nil || strings.Contains(got, "hush") || strings.Contains(got, "4242") {
		t.Errorf("%v\n%s", err, got)
	}
	for _, want := range []string{"name: a", "K=******", "v: 2", "token-file: /a", "port: 1", "on: true"} {
		if !strings.Contains(string(text), want) {
			t.Errorf("%q is not in\n%s", want, text)
		}
	}
}

func TestMessagesLoseSecrets(t *testing.T) {
	var found Secrets
	Rules{}.Value([]string{"A"}, map[string]any{
		"level": "info", "password": "abcd", "env": []any{"KEY=tskey-1"}, "proxy": "http://me:s3cret@x", "file": "a = 1\ntoken = horse\n", "quote": `a"b-c`,
	}, &found)
	Rules{}.Value([]string{"Secret"}, map[string]any{"data": "c3RhcGxl"}, &found)
	got := found.From(`info: "info" abcd tskey-1 s3cret horse "a\"b-c" staple`)
	if want := `info: "******" ****** ****** ****** ****** "******" ******`; got != want {
		t.Error(got)
	}
}

func TestLog(t *testing.T) {
	got := Log(`token=abcdefg {"password":"abcdefg"} Authorization: Bearer abcdefg failed to get token: timeout`)
	if want := `token=****** {"password":"******"} Authorization: Bearer ****** failed to get token: timeout`; got != want {
		t.Error(got)
	}
}

func TestLogHidesIdentitiesOfAgePlugIns(t *testing.T) {
	got := Log("age-plugin-fido2-hmac cannot read AGE-PLUGIN-FIDO2-HMAC-1QQPQZRFR7ZZ2WCV or AGE-PLUGIN-SE-1QJPQZSP3SGQNCVYP75XQ.")
	if want := "age-plugin-fido2-hmac cannot read ****** or ******."; got != want {
		t.Error(got)
	}
}
