package main

import (
	"strings"
	"testing"
)

const passing = `{"Action":"output","Package":"bastide/stories","Test":"TestScenes/life","Output":"chatter\n"}
{"Action":"pass","Package":"bastide/stories","Test":"TestScenes/life","Elapsed":30}
{"Action":"pass","Package":"bastide/stories","Test":"TestScenes","Elapsed":31}
{"Action":"pass","Package":"bastide/stories","Test":"TestTable/row","Elapsed":40}
{"Action":"pass","Package":"bastide/stories","Test":"TestTable","Elapsed":41}
{"Action":"skip","Package":"bastide/stories","Test":"TestCharts"}
{"Action":"output","Package":"bastide/stories","Output":"ok stories 42s\n"}
{"Action":"pass","Package":"bastide/stories","Elapsed":42}
{"Action":"pass","Package":"bastide/tools/site","Test":"TestLinks","Elapsed":99}
{"Action":"output","Package":"bastide/tools/site","Output":"ok site (cached)\n"}
{"Action":"pass","Package":"bastide/tools/site"}
`

func TestAPassingRunShowsScenesAndTheSlowestTests(t *testing.T) {
	want := "pass\tstories TestScenes/life\t30s\nok stories 42s\nok site (cached)\n\n" +
		"The slowest tests:\n   41s  stories TestTable\n   30s  stories TestScenes/life\n\n" +
		"Skipped:\n  stories TestCharts: it gives no reason\n\n3 passed, 0 failed, 1 skipped\n"
	var out strings.Builder
	if err := summarize(strings.NewReader(passing), &out); err != nil || out.String() != want {
		t.Errorf("error %v, report:\n%s", err, &out)
	}
}

func TestSkippedSubtestsAndScriptsShowTheirReasons(t *testing.T) {
	const events = `{"Action":"output","Package":"p","Test":"TestA/row","Output":"    a_test.go:7: chatter\n"}
{"Action":"output","Package":"p","Test":"TestA/row","Output":"    a_test.go:9: it needs charts\n"}
{"Action":"output","Package":"p","Test":"TestA/row","Output":"--- SKIP: TestA/row (0.00s)\n"}
{"Action":"skip","Package":"p","Test":"TestA/row"}
{"Action":"output","Package":"p","Test":"TestScenes/b","Output":"    cmd.go:420: it needs sops\n"}
{"Action":"output","Package":"p","Test":"TestScenes/b","Output":"    testscript.go:584: WORK=$WORK\n"}
{"Action":"skip","Package":"p","Test":"TestScenes/b"}
{"Action":"pass","Package":"p"}
`
	const want = "\nSkipped:\n  p TestA/row: it needs charts\n  p TestScenes/b: it needs sops\n\n0 passed, 0 failed, 2 skipped\n"
	var out strings.Builder
	if err := summarize(strings.NewReader(events), &out); err != nil || out.String() != want {
		t.Errorf("error %v, report:\n%s", err, &out)
	}
}

func TestEachKindOfFailureFailsAndShowsItsCause(t *testing.T) {
	const (
		output = `{"Action":"output","Package":"p","Test":"TestA","Output":"the cause\n"}` + "\n"
		end    = `{"Action":"fail","Package":"p"}`
	)
	for name, events := range map[string]string{
		"a test":     passing + output + `{"Action":"fail","Package":"p","Test":"TestA"}` + "\n" + end,
		"a time-out": passing + output + end,
		"a kill":     passing + output,
		"a build":    passing + `{"Action":"build-output","Output":"the cause\n"}` + "\n" + end,
		"no test":    "the cause",
	} {
		var out strings.Builder
		if err := summarize(strings.NewReader(events), &out); err == nil || strings.Count(out.String(), "the cause") != 1 {
			t.Errorf("%s: error %v, report:\n%s", name, err, &out)
		}
	}
}
