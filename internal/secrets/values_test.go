package secrets

import (
	"strings"
	"testing"
)

func TestThePromptTakesOneLine(t *testing.T) {
	for typed, taken := range map[string]bool{"password": true, "-----BEGIN PRIVATE KEY-----": false} {
		in := Input{Prompt: func(string) ([]byte, error) { return []byte(typed), nil }, Piped: strings.NewReader("other")}
		if got, err := in.read("A"); (err == nil) != taken || (taken && string(got) != typed) {
			t.Errorf("%q gives %q: %v", typed, got, err)
		}
	}
}
