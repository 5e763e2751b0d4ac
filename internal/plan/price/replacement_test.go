package price

import (
	"strings"
	"testing"
)

func TestAReplacementIsComparedWithThePriceBeforeIt(t *testing.T) {
	for before, want := range map[Amount]string{
		300: "the same as before the replacement", 200: "euros more than before the replacement",
	} {
		b := Bill{Want: Cost{Month: 300}, Delta: &Cost{Month: 100}, BeforeReplacement: &Cost{Month: before}}
		if got := b.Summary(); !strings.HasSuffix(got, want) {
			t.Errorf("%q does not end with %q", got, want)
		}
	}
}
