package rehearse

import (
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/ui"
)

func TestATwinPassesOnlyIfItJudgedEverything(t *testing.T) {
	unjudged := []ui.NotChecked{{What: "Deployment shop/web"}}
	for _, c := range []struct {
		run                twinRun
		passed, incomplete bool
		says               string
	}{
		{twinRun{findings: []ui.Workload{{Effect: "interrupted"}}}, true, false, "survive up"},
		{twinRun{unjudged: unjudged}, false, true, "could not judge Deployment shop/web"},
		{twinRun{unjudged: unjudged, findings: []ui.Workload{{Namespace: "shop", Name: "db", Fails: true}}}, false, false, "harmed shop/db"},
		{twinRun{live: []ui.Check{{Name: "removed APIs"}}}, false, false, `failed at "removed APIs"`},
	} {
		c.run.rehearser = &rehearser{file: &estate.Estate{Name: "prod"}}
		c.run.result.Played = []string{"up"}
		if v := c.run.judge(); v.Passed != c.passed || len(v.Skipped) > 0 != c.incomplete || !strings.Contains(v.Sentence, c.says) {
			t.Errorf("want %q: %+v", c.says, v)
		}
	}
}
