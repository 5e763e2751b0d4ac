package estate

import (
	"os"
	"strings"
	"testing"
)

func TestPeriodsOfChecksOfCopies(t *testing.T) {
	text, err := os.ReadFile("testdata/valid/full.yaml")
	if err != nil {
		t.Fatal(err)
	}
	text = mutate(t, text, "store.replica", `{endpoint: "https://s3.example.net", region: eu-west-1, bucket: copies}`)
	for period, want := range map[string]string{"720h": "", "5h": "backup.copies.check"} {
		refused := refusedPaths(t, mutate(t, text, "backup", "{volumes: true, copies: {check: "+period+"}}"))
		if strings.Join(refused, " ") != want {
			t.Errorf("%s: have %q, want %q", period, refused, want)
		}
	}
}
