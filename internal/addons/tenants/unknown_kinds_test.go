package tenants

import (
	"strings"
	"testing"
)

func TestMisspeltKindGetsItsPlural(t *testing.T) {
	kinds := definedKinds{"ledgers.example.org": "ledger"}
	for entry, offered := range map[string]bool{
		"ledger.example.org": true, "ledgers.v1.example.org": true, "example.org": true, "ledger.example.com": false, "books.example.org": false,
	} {
		if got := kinds.warning(entry); strings.HasSuffix(got, "write ledgers.example.org") != offered {
			t.Errorf("%s: %s", entry, got)
		}
	}
}
