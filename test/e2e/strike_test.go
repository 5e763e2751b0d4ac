package e2e

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"bastide/internal/rehearsal"
	"bastide/internal/sim/fault"
)

// kill is a SIGKILL at a command's nth call that changes something in the Scaleway API,
// object storage or a node, before or after the call's effect. A kill at any other call
// leaves nothing half done, except for the few Kubernetes calls that remove a worker.
// Without an nth nothing is killed.
type kill struct {
	nth  int
	when string
	of   string // paths of the calls that count, as in a fault script; "" for all
}

func (k kill) String() string { return fmt.Sprintf("%s change %d", k.when, k.nth) }

// longest is the time limit of one command on a busy machine.
const longest = 20 * time.Minute

// struck is the result of a command that was to be killed.
type struck struct {
	killed  bool
	changes int // calls that the region counted, the one of the kill included
}

// strike runs a command and kills it.
func strike(t testing.TB, p *rehearsal.Play, k kill, args ...string) struck {
	t.Helper()
	var rules []fault.KillRule
	if k.nth > 0 {
		rules = append(rules, fault.KillRule{Nth: k.nth, When: k.when, Path: k.of})
	}
	return strikeAtAny(t, p, k.String(), rules, args...)
}

// strikeAtAny kills a command by the first rule that applies. A fault rule needs the process's number: a shell
// waits at its first line, the rule gets the shell's number, and the shell becomes the
// command. A command that is not killed has to succeed.
func strikeAtAny(t testing.TB, p *rehearsal.Play, when string, rules []fault.KillRule, args ...string) struck {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), longest)
	defer cancel()
	plain := p.Command(ctx, args...)
	held := exec.CommandContext(ctx, "sh", append([]string{"-c", `read -r go && exec "$@"`, "sh"}, plain.Args...)...)
	bin := t.TempDir()
	if err := standIns(bin); err != nil {
		t.Fatal(err)
	}
	held.Env = append(plain.Env, "PATH="+bin+":"+os.Getenv("PATH"))
	var said bytes.Buffer
	held.Stdout, held.Stderr = &said, &said
	release, err := held.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := held.Start(); err != nil {
		t.Fatal(err)
	}
	for i := range rules {
		rules[i].PID = held.Process.Pid
	}
	script, err := json.Marshal(map[string][]fault.KillRule{"kill": rules})
	if err != nil {
		t.Fatal(err)
	}
	faults(t, p, string(script))
	if _, err := io.WriteString(release, "go\n"); err != nil {
		t.Fatal(err)
	}
	_ = release.Close()
	err = held.Wait()
	var counts struct {
		Changes int    `json:"mutating_calls"`
		Killed  []bool `json:"killed"`
	}
	if err := p.Page(t.Context(), "/sim/faults", &counts); err != nil {
		t.Fatal(err)
	}
	// Another process may get this number.
	faults(t, p, "{}")
	name := fmt.Sprintf("bastide %s, to be killed %s,", args[0], when)
	status := held.ProcessState.Sys().(syscall.WaitStatus)
	died := status.Signaled() && status.Signal() == syscall.SIGKILL
	switch claimed := slices.Contains(counts.Killed, true); {
	case ctx.Err() != nil:
		t.Fatalf("%s did not end within %s:\n%s", name, longest, &said)
	case died != claimed:
		t.Fatalf("%s ended with %v, and the region says killed: %v\n%s", name, held.ProcessState, claimed, &said)
	case !died && err != nil:
		t.Fatalf("%s ended by itself with %v:\n%s", name, held.ProcessState, &said)
	}
	return struck{died, counts.Changes}
}

// faults loads a fault script into the region, in place of the last one. "{}" ends all faults.
func faults(t testing.TB, p *rehearsal.Play, script string) {
	t.Helper()
	if err := p.Break(t.Context(), script); err != nil {
		t.Fatal(err)
	}
}

// logged is one line of the region's request log.
type logged struct {
	Method   string `json:"method"`
	Path     string `json:"path"`
	Status   int    `json:"status"`
	Code     string `json:"code"` // of a call of a node
	Mutating bool   `json:"mutating"`
	Fault    string `json:"fault"`
	Effects  []any  `json:"effects"`
}

var (
	anyID   = regexp.MustCompile(`[0-9a-f]{8}-[0-9a-f-]{27}`)
	anyNode = regexp.MustCompile(`^/talos/[^/]+`)
	// The estate's bucket, its journals (named by time), and copies of the bundle (named
	// by digest).
	anyBucket  = regexp.MustCompile(`^/bastide-[a-z0-9-]+-[0-9a-f]{8}\b`)
	anyJournal = regexp.MustCompile(`/journal/.*`)
	anyCopy    = regexp.MustCompile(`/secrets/[0-9]{6}-[0-9a-f]{64}\.age$`)
	anySeal    = regexp.MustCompile(`\.json\.[0-9a-f]{64}$`)
	anyTime    = regexp.MustCompile(`\d{4}-\d\d-\d\dT\S+Z`) // in the name of a snapshot
)

// operation is a call without the resource's name.
func (l logged) operation() string {
	path := anyNode.ReplaceAllString(anyID.ReplaceAllString(l.Path, "*"), "/talos/*")
	path = anyCopy.ReplaceAllString(anyBucket.ReplaceAllString(path, "/bucket"), "/secrets/*")
	path = anySeal.ReplaceAllString(path, ".json.*")
	return l.Method + " " + anyTime.ReplaceAllString(anyJournal.ReplaceAllString(path, "/journal/*"), "*")
}

// changes are the calls that change something, in the order of their arrival.
func changes(t testing.TB, p *rehearsal.Play) []logged {
	t.Helper()
	var log []logged
	if err := p.Page(t.Context(), "/sim/requests", &log); err != nil {
		t.Fatal(err)
	}
	return slices.DeleteFunc(log, func(l logged) bool { return !l.Mutating })
}

// refused says whether the answer was a refusal. Their number differs between runs,
// because calls to a busy network or node are repeated.
func (l logged) refused() bool { return l.Status >= 400 || l.Code != "" && l.Code != "OK" }

// hits counts the kills by operation.
func hits(log []logged) map[string]int {
	out := map[string]int{}
	for _, l := range log {
		if strings.HasPrefix(l.Fault, "killed") {
			out[l.operation()]++
		}
	}
	return out
}

// oneBootstrap checks that exactly one Bootstrap took effect.
func oneBootstrap(t *testing.T, p *rehearsal.Play) {
	t.Helper()
	n := 0
	for _, l := range changes(t, p) {
		if l.operation() == "RPC /talos/*/Bootstrap" && len(l.Effects) > 0 {
			n++
		}
	}
	if n != 1 {
		t.Errorf("%d Bootstraps took effect, want one ever", n)
	}
}

// census counts the region's resources by kind, with or without tags, except Scaleway's
// default ones.
func census(t *testing.T, p *rehearsal.Play) string {
	t.Helper()
	var state struct {
		Products map[string]map[string][]struct {
			VPC   bool `json:"is_default"`
			Group bool `json:"project_default"`
			// A deleted secret is kept for seven days.
			Status string `json:"status"`
		} `json:"products"`
	}
	if err := p.Page(t.Context(), "/sim/state", &state); err != nil {
		t.Fatal(err)
	}
	var lines []string
	for product, kinds := range state.Products {
		for kind, all := range kinds {
			n := 0
			for _, thing := range all {
				if !thing.VPC && !thing.Group && thing.Status != "scheduled_for_deletion" {
					n++
				}
			}
			if n > 0 {
				lines = append(lines, fmt.Sprintf("%s %s %d", product, kind, n))
			}
		}
	}
	slices.Sort(lines)
	return strings.Join(lines, "\n")
}
