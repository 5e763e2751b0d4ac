package config

import (
	"strings"
	"testing"
)

func TestSecretsOfAPatchAreKnownInEveryForm(t *testing.T) {
	const patch = "machine: {env: {TOKEN: canary-of-patch}}\n"
	for _, text := range []string{"# caf\xe9\n" + patch, "%YAML 1.2\n---\n" + patch, "cluster: {}\n...\n" + patch} {
		masked, err := MaskedPatch([]byte(text))
		if got := SecretsIn([]byte(text)).From("log: canary-of-patch") + string(masked); err != nil || strings.Contains(got, "canary") {
			t.Errorf("%q: %s, %v", text, got, err)
		}
	}
}
