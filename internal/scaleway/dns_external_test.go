package scaleway_test

import (
	"strings"
	"testing"
)

func TestHostThatBecomesExternalKeepsItsRecord(t *testing.T) {
	t.Parallel()
	w := worldWithHosts(t, "app.example.org")
	w.mustUp()
	w.estate.Edge.Hosts[0].External = true
	w.wantConverged()
	_, _, live, err := w.plan(w.Context(), w.cloud())
	if err != nil {
		t.Fatal(err)
	}
	if got := live.Pending; !strings.Contains(strings.Join(got, "\n"), "app.example.org stays at Scaleway") {
		t.Errorf("pending: %q", got)
	}
}
