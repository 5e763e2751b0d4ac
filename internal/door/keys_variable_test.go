package door

import (
	"encoding/base64"
	"os"
	"strings"
	"testing"

	"bastide/internal/outcome"
)

func TestIdentityVariableTakesTheKey(t *testing.T) {
	for _, passphrase := range []string{"", "correct horse"} {
		path, public := writeKey(t, t.TempDir(), "id", passphrase, ed(t))
		data, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		key := string(data)
		forms := map[string]string{"as it is": key}
		if passphrase == "" {
			forms["trimmed"] = strings.TrimSpace(key)
			forms["base64"] = base64.StdEncoding.EncodeToString(data)
			forms["CRLF"] = strings.ReplaceAll(key, "\n", "\r\n")
			forms["spaces"] = strings.ReplaceAll(key, "\n", " ")
			forms["indented"] = strings.ReplaceAll(key, "\n", "\n  ")
			forms["escaped"] = `"` + strings.ReplaceAll(key, "\n", `\n`) + `"`
		}
		for name, value := range forms {
			src := KeySource{Getenv: env(map[string]string{IdentityVariable: value}), Passphrase: func(file string) ([]byte, error) {
				if file != "$"+IdentityVariable {
					t.Errorf("the question names %q", file)
				}
				return []byte(passphrase), nil
			}}
			if err := openWith(t, src, public); err != nil {
				t.Errorf("%s, passphrase %q: %v", name, passphrase, err)
			}
		}
	}
}

func TestDamagedKeyInTheVariableIsNotShown(t *testing.T) {
	path, _ := writeKey(t, t.TempDir(), "id", "", ed(t))
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	key := string(data)
	encoded := base64.StdEncoding.EncodeToString(data)
	lines := strings.Split(key, "\n")
	for name, value := range map[string]string{
		"no end": key[:len(key)-40], "no beginning": key[12:], "one line": lines[3], "a line less": strings.Replace(key, lines[2]+"\n", "", 1),
		"cut base64": encoded[:len(encoded)/2+1], "another type": strings.ReplaceAll(key, "OPENSSH", "HUNTER2HUNTER2"),
	} {
		_, err := FindKeys(KeySource{Getenv: env(map[string]string{IdentityVariable: value})})
		if outcome.CodeOf(err) != outcome.Refused || !strings.Contains(err.Error(), IdentityVariable) {
			t.Fatalf("%s: got %v, want a refusal that names the variable", name, err)
		}
		for i := 0; i+12 <= len(value); i++ {
			if strings.Contains(err.Error(), value[i:i+12]) {
				t.Errorf("%s: the error repeats the value: %v", name, err)
				break
			}
		}
	}
}
