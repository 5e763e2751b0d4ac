package e2e

import (
	"os"
	"regexp"
	"slices"

	"github.com/rogpeppe/go-internal/testscript"
)

// leave exports ENV to the folder "out", and lets OpenTofu take a number of resources over, as the
// export's README says.
func leave(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: leave COUNT")
	}
	says := func(pattern string, command ...string) {
		expect(ts, "0", execute(ts, command))
		if !regexp.MustCompile(pattern).MatchString(ts.ReadFile("stdout")) {
			ts.Fatalf("%s did not say %q", command, pattern)
		}
	}
	tofu := func(pattern string, args ...string) {
		says(pattern, append([]string{"tofu", "-chdir=out"}, args...)...)
	}
	before := writesSoFar(ts)
	says("^"+args[0]+" resources ", "bastide", "export", "tofu", ts.Getenv("ENV"), "--out", "out")
	tofu("initialized", "init")
	tofu("^$", "fmt", "-check", "-diff")
	tofu("Plan: "+args[0]+" to import, 0 to add, 0 to change, 0 to destroy", "plan", "-out=first")
	tofu(args[0]+" imported, 0 added, 0 changed, 0 destroyed", "apply", "first")
	tofu("No changes", "plan", "-detailed-exitcode")
	if writes := writesSoFar(ts)[len(before):]; len(writes) > 0 {
		ts.Fatalf("the export or the import wrote: %q", writes)
	}

	ts.Check(os.Remove(ts.MkAbs("out/imports.tf")))
	ts.Check(os.Remove(ts.MkAbs("out/imports_override.tf")))
	tofu(`^Success! The configuration is valid\.`, "validate")
	tofu(`0 added, \d+ changed, 0 destroyed`, "apply", "-auto-approve")
	tofu("No changes", "plan", "-detailed-exitcode")
	says("nothing to do", "bastide", "plan", ts.Getenv("ENV"), "--exit-code")
}

// writesSoFar lists the requests to the region that can change something.
func writesSoFar(ts *testscript.TestScript) (writes []string) {
	var log []struct{ Method, Path string }
	page(ts, "/sim/requests", &log)
	for _, r := range log {
		if slices.Contains([]string{"POST", "PUT", "PATCH", "DELETE"}, r.Method) {
			writes = append(writes, r.Method+" "+r.Path)
		}
	}
	if len(writes) == 0 {
		ts.Fatalf("the log lacks even the writes of up")
	}
	return writes
}
