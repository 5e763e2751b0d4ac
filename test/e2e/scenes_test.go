package e2e

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"os"
	"os/exec"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/rogpeppe/go-internal/testscript"

	"bastide/internal/estate"
	"bastide/internal/rehearsal"
)

// stage opens a region for an estate of testdata/estates, as a rehearsal does. ENV is the
// environment. Nothing of it exists yet.
func stage(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: stage ESTATE")
	}
	e, err := estate.Load(path.Join(ts.Getenv("ESTATES"), args[0]))
	ts.Check(err)
	s, err := rehearsal.Build(e, ts.MkAbs("stage"), time.Now())
	ts.Check(err)
	p, err := rehearsal.Open(context.Background(), s, bastide, 20, "--nodes", nodes())
	ts.Check(err)
	ts.Defer(func() { ts.Check(p.Close()) })
	for _, kv := range s.Environ(p.Access) {
		k, v, _ := strings.Cut(kv, "=")
		ts.Setenv(k, v)
	}
	ts.Setenv("ENV", s.Env)
	ts.Setenv("REGION_DIR", s.Region)
}

// ends runs a program and checks its exit code. Later commands can check its output.
func ends(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: ends CODE PROGRAM [ARGUMENT...]")
	}
	expect(ts, args[0], execute(ts, args[1:]))
}

func execute(ts *testscript.TestScript, args []string) int {
	err := observed(ts, args)
	var exit *exec.ExitError
	if errors.As(err, &exit) {
		return exit.ExitCode()
	}
	ts.Check(err)
	return 0
}

func expect(ts *testscript.TestScript, want string, code int) {
	if !slices.Contains(strings.Split(want, "|"), strconv.Itoa(code)) {
		ts.Fatalf("exit code %d, want %s", code, want)
	}
}

// tries repeats a command that ends with an exit code, or one of several (1|4), until
// stderr has a text. Each run has little time and continues where the last one stopped, so
// a slow machine needs more runs.
func tries(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 3 {
		ts.Fatalf("usage: tries CODE TEXT-ON-STDERR PROGRAM [ARGUMENT...]")
	}
	wanted := regexp.MustCompile(args[1])
	for range 12 {
		code := execute(ts, args[2:])
		if wanted.MatchString(ts.ReadFile("stderr")) {
			expect(ts, args[0], code)
			return
		}
		if code == 0 {
			break
		}
	}
	ts.Fatalf("it never said %q", args[1])
}

// remedy runs the advice of the last command: what a pattern finds in its output follows
// the arguments.
func remedy(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) < 2 {
		ts.Fatalf("usage: remedy PATTERN PROGRAM [ARGUMENT...]")
	}
	advice := regexp.MustCompile(args[0]).FindString(ts.ReadFile("stderr") + ts.ReadFile("stdout"))
	if advice == "" {
		ts.Fatalf("nobody said %q", args[0])
	}
	ts.Check(ts.Exec("sh", append([]string{"-c", `"$@" ` + advice, "sh"}, args[1:]...)...)) // as if it was pasted
}

// happened fails unless every rule of the fault script has acted, because a scene without
// its trouble proves nothing.
func happened(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 0 {
		ts.Fatalf("usage: happened")
	}
	var counts struct {
		RPC    []struct{ Acted int } `json:"rpc"`
		Events []struct{ Acted int } `json:"events"`
	}
	page(ts, "/sim/faults", &counts)
	for i, h := range append(counts.RPC, counts.Events...) {
		if h.Acted == 0 {
			ts.Fatalf("number %d of the rules and events did not come true: %+v", i+1, counts)
		}
	}
}

func page(ts *testscript.TestScript, path string, into any) {
	resp, err := http.Get(ts.Getenv("SCW_API_URL") + path)
	ts.Check(err)
	defer func() { _ = resp.Body.Close() }()
	ts.Check(json.NewDecoder(resp.Body).Decode(into))
}

// calls counts the logged calls that took effect and whose path ends with a text. Calls to
// real nodes are not in the log.
func calls(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 2 {
		ts.Fatalf("usage: calls COUNT PATH-END")
	}
	if nodes() == "real" && unicode.IsUpper(rune(path.Base(args[1])[0])) {
		return
	}
	var log []struct {
		Path    string `json:"path"`
		Effects []any  `json:"effects"`
	}
	page(ts, "/sim/requests", &log)
	n := 0
	for _, r := range log {
		if strings.HasSuffix(r.Path, args[1]) && len(r.Effects) > 0 {
			n++
		}
	}
	if strconv.Itoa(n) != args[0] {
		ts.Fatalf("%d calls of %s took effect, want %s", n, args[1], args[0])
	}
}

// writeLog lists all calls so far that change something in the region, in a file.
func writeLog(ts *testscript.TestScript, neg bool, args []string) {
	if neg || len(args) != 1 {
		ts.Fatalf("usage: writes FILE")
	}
	var log []struct {
		Method, Path string
		Mutating     bool
	}
	page(ts, "/sim/requests", &log)
	var text []byte
	for _, r := range log {
		if r.Mutating {
			text = append(text, r.Method+" "+r.Path+"\n"...)
		}
	}
	ts.Check(os.WriteFile(ts.MkAbs(args[0]), text, 0o600))
}
