package ui

import (
	"encoding/base64"
	"net/url"
	"strings"
	"testing"
)

func TestASecretIsFoundInsideBase64AndAddresses(t *testing.T) {
	const secret = "canary/secret 1"
	r := Redact([]string{secret})
	texts := []string{url.QueryEscape(secret), url.PathEscape(secret)}
	for _, user := range []string{"a:", "ab:", "abc:"} {
		texts = append(texts, base64.StdEncoding.EncodeToString([]byte(user+secret+"@host")))
	}
	for _, text := range texts {
		if got := r.String(text); !strings.Contains(got, mask) {
			t.Errorf("%s stays", got)
		}
	}
}
