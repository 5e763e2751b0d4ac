package estate

import (
	"os"
	"testing"
)

func TestAuditTokenIsADeclaredSecret(t *testing.T) {
	text, err := os.ReadFile("testdata/valid/full.yaml")
	if err != nil {
		t.Fatal(err)
	}
	text = mutate(t, text, "secrets.values", "{AUDIT_TOKEN: {}}")
	text = mutate(t, text, AuditPatchName, "{url: 'https://audit.example.org', token: '${AUDIT_TOKEN}'}")
	if refused := refusedPaths(t, text); len(refused) > 0 {
		t.Errorf("refused: %v", refused)
	}
}
