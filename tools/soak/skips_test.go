package main

import "testing"

func TestEachSkipHasItsOwnReason(t *testing.T) {
	const output = `=== RUN   TestA/first
    a_test.go:1: the seed is 7
=== RUN   TestA/second
    cmd.go:380: no root
    testscript.go:609: WORK=$WORK
        other.go:1: a line of the transcript
=== NAME  TestA/first
    a_test.go:2: no charts
=== CONT  TestA/third
    a_test.go:2: no charts
`

	got := explainSkips(test{id: id{Name: "TestA"}}, []string{"TestA/first", "TestA/second", "TestA/third", "TestA/silent"}, output)
	want := "    TestA/first and 1 more: no charts;\n    TestA/second: no root;\n    TestA/silent: it gave no reason"
	if got != want {
		t.Errorf("the reasons are\n%s\nwant\n%s", got, want)
	}
}
