package estate

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
)

func TestPublicAPIFitsTheRestOfTheFile(t *testing.T) {
	text, err := os.ReadFile("testdata/valid/full.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var ranges []string
	for i := range 60 {
		ranges = append(ranges, fmt.Sprint("203.0.113.", i+1))
	}
	text = mutate(t, text, publicAPIPath, "{name: kube, cidrs: ["+strings.Join(ranges, ", ")+"]}")
	if got := refusedPaths(t, text); len(got) > 0 {
		t.Fatalf("60 ranges: %q", got)
	}
	for _, m := range []mutation{
		{publicAPIPath + ".cidrs[60]", "192.0.2.1", publicAPIPath + ".cidrs"},
		{"dns", "(removed)", publicAPIPath + ".name"},
		{"network.mode", "public", publicAPIPath},
	} {
		if got := refusedPaths(t, mutate(t, text, m.at, m.value)); !slices.Contains(got, m.refused) {
			t.Errorf("%v: got %q", m, got)
		}
	}
}
