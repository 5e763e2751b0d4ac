package bugs

import (
	"regexp"
	"testing"
)

func TestWhereToReport(t *testing.T) {
	for address, want := range map[string]string{
		"":                              "to the distributor of your copy of bastide",
		"\n":                            "to the distributor of your copy of bastide",
		"https://example.org/bastide\n": "at https://example.org/bastide",
	} {
		if got := where(address); got != want {
			t.Errorf("with the address %q: got %q, want %q", address, got, want)
		}
	}
}

func TestTheFileHasOneAddressOrNone(t *testing.T) {
	if !regexp.MustCompile(`^(https://\S+)?\s*$`).MatchString(address) {
		t.Errorf("address.txt has %q; write one address that begins with https://, or nothing", address)
	}
}

func TestPagesOfTheManualHaveAnAddress(t *testing.T) {
	for address, want := range map[string]string{
		"\n":                         "docs/problems.md",
		"https://example.org/a/b/\n": "https://example.org/a/b/blob/HEAD/docs/problems.md",
	} {
		if got := manual(address, "problems.md"); got != want {
			t.Errorf("%q: got %s, want %s", address, got, want)
		}
	}
}
