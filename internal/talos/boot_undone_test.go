package talos

import (
	"strings"
	"testing"
)

func TestAnUndoneUpgradeOrRollbackIsNamed(t *testing.T) {
	t.Parallel()
	s := newScene(t)
	file := s.estate.Talos.Version
	for _, c := range []struct{ runs, rollback, want string }{
		{file, "", ""},
		{"v1.13.1", "earlier", ""},
		{file, "now", ""}, // it is about to reboot
		{file, "earlier", "node rollback"},
		{"v1.13.1", "", "from before its upgrade"},
	} {
		entries := bootEntries{Old: system{Talos: "v1.13.1"}, New: system{Talos: file}, Boot: "first", Rollback: c.rollback}
		seen := Seen{sights: []sight{{node: s.estate.Nodes()[0], runs: runs{talos: c.runs, boot: "now", entries: entries}}}}
		if got := strings.Join(undoneChoices(s.cluster, seen), "\n"); !strings.Contains(got, c.want) || (c.want == "" && got != "") {
			t.Errorf("%+v: %q", c, got)
		}
	}
}
