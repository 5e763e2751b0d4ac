package vault

import (
	"encoding/base64"
	"os"
	"strings"
	"testing"

	"bastide/internal/outcome"
)

func TestIdentityVariableTakesTheKey(t *testing.T) {
	file, keys := person(t)
	if _, err := file.New("v1.13.5", now); err != nil {
		t.Fatal(err)
	}
	data, err := os.ReadFile(keys.IdentityFile)
	if err != nil {
		t.Fatal(err)
	}
	text := string(data)
	key := strings.TrimSpace(text[strings.Index(text, "AGE-SECRET-KEY-"):])
	for name, value := range map[string]string{
		"the key": key, "the file": text, "in one line": strings.ReplaceAll(text, "\n", " "), "quoted": "'" + key + "'\r\n",
		"base64": base64.StdEncoding.EncodeToString(data),
	} {
		if _, err := file.Load(Keys{IdentityFile: value}, now); err != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
	for name, value := range map[string]string{
		"no end": key[:60], "no beginning": key[3:], "lower case": strings.ToLower(key), "a space": key[:40] + " " + key[40:],
		"only the data": key[16:], "cut base64": base64.StdEncoding.EncodeToString([]byte(key))[5:],
	} {
		_, err := file.Load(Keys{IdentityFile: value}, now)
		if outcome.CodeOf(err) != outcome.Refused || !strings.Contains(err.Error(), IdentityVariable) {
			t.Fatalf("%s: got %v, want a refusal that names the variable", name, err)
		}
		for i := 16; i+8 <= len(value); i++ {
			if strings.Contains(err.Error(), value[i:i+8]) {
				t.Errorf("%s: the error repeats the value: %v", name, err)
				break
			}
		}
	}
}
