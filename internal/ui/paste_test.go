package ui

import "testing"

func TestEachCommandOfAnAdviceHasItsOwnLine(t *testing.T) {
	for line, want := range map[string]string{
		"  do: run `bastide up shop`, which starts it; or run `scw init`": "  do: run\n        bastide up shop\n" +
			"      which starts it; or run\n        scw init",
		"  do: run what `bastide iam shop` prints": "",
		"  do: write `count: 3`":                   "",
		"  why: `bastide up` was busy":             "",
	} {
		if got, _ := breakAdvice(line, 80); got != want {
			t.Errorf("%s became\n%s\nwant\n%s", line, got, want)
		}
	}
}
