package rehearsal

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"bastide/internal/estate"
)

func TestAPersonDoesWhatTheFileDoesNotAllow(t *testing.T) {
	e, err := estate.Load("../../test/e2e/testdata/estates/night")
	if err != nil {
		t.Fatal(err)
	}
	commands := func() (all []string) {
		d, err := DisasterNamed(BadNight, e)
		if err != nil {
			t.Fatal(err)
		}
		for _, a := range d.Acts {
			all = append(all, strings.TrimSuffix(a.Args[0]+" "+a.Args[1], " $ENV"))
		}
		return all
	}
	if got := commands(); !slices.Equal(got, append([]string{"up", "etcd snapshot"}, slices.Repeat([]string{"maintain"}, 6)...)) {
		t.Errorf("with every permission: %q", got)
	}
	e.Maintenance = estate.Maintenance{}
	if got := commands(); !slices.Equal(got, []string{"up", "etcd snapshot", "maintain", "maintain", "maintain", "etcd defrag", "maintain"}) {
		t.Errorf("with none: %q", got)
	}
}

func TestTheNightHasOnlyItsOwnReceivers(t *testing.T) {
	p := &Play{Stage: &Stage{Env: t.TempDir()}}
	file := filepath.Join(p.Stage.Env, estate.FileName)
	if err := os.WriteFile(file, []byte("maintenance: {alerts: {alertmanager: $THEIRS, webhook: $THEIRS}}"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := (&night{file: &estate.Estate{}}).prepare(t.Context(), p); err != nil {
		t.Fatal(err)
	}
	defer p.Inbox.close()
	if text, err := os.ReadFile(file); strings.Contains(string(text), "THEIRS") || strings.Count(string(text), p.Inbox.url) != 2 {
		t.Errorf("%v: %s", err, text)
	}
}

func TestEachAlertBeginsOnceAndEndsOnce(t *testing.T) {
	begin := Alert{Status: "firing", Name: "a"}
	end := Alert{Status: "resolved", Name: "a"}
	if n, err := checkPairs([]Alert{begin, {Status: "firing", Name: "news", Severity: "info"}, end}); n != 1 || err != nil {
		t.Errorf("%d, %v", n, err)
	}
	for _, wrong := range [][]Alert{{begin}, {end}, {begin, begin, end}, {begin, end, begin, end}} {
		if _, err := checkPairs(wrong); err == nil {
			t.Errorf("%v passes", wrong)
		}
	}
}
