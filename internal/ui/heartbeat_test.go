package ui

import (
	"bytes"
	"errors"
	"strings"
	"testing"
	"time"

	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// stoppedClock is a printer with a heartbeat, whose time passes only when the test says so.
type stoppedClock struct {
	Printer
	heartbeat Heartbeat
	now       time.Time
	out, err  bytes.Buffer
}

func withStoppedClock(o Options) *stoppedClock {
	c := &stoppedClock{}
	o.Out = &c.out
	o.Err = &c.err
	o.ASCII = true
	o.Now = func() time.Time { return c.now }
	o.Heartbeat = &c.heartbeat
	c.Printer = New(o)
	return c
}

// expect lets time pass, and compares what has gone to standard error since the last call.
func (c *stoppedClock) expect(t *testing.T, after time.Duration, want string) {
	t.Helper()
	c.now = c.now.Add(after)
	c.heartbeat.tick()
	if got := c.err.String(); got != want {
		t.Errorf("after %s: got %q, want %q", after, got, want)
	}
	c.err.Reset()
}

func TestALiveLineEndsEachSilence(t *testing.T) {
	c := withStoppedClock(Options{Live: true})
	c.expect(t, 2*time.Second, "")
	c.expect(t, time.Second, wipe+"/ working (3s)")
	end := c.heartbeat.Begin("reading the nodes")
	c.heartbeat.Note("cp-2 does not answer")
	c.expect(t, 70*time.Second, wipe+"- reading the nodes (1m10s): cp-2 does not answer")
	end()
	c.Notice("done")
	c.expect(t, 2*time.Second, wipe+"bastide: done\n")
	c.expect(t, time.Second, wipe+`\ working (3s)`)
	if err := c.Reveal("", "", "secret"); err != nil {
		t.Fatal(err)
	}
	c.expect(t, 0, wipe)
}

func TestRunningStepsKeepTheirOwnLine(t *testing.T) {
	c := withStoppedClock(Options{Live: true})
	c.Printer.(*text).draw("a step runs")
	c.expect(t, time.Minute, wipe+"a step runs")
	c.Printer.(*text).draw("")
	if got := c.err.String(); got != wipe+"/ working (1m0s)" {
		t.Errorf("got %q", got)
	}
}

func TestTheHeartbeatLeavesTheTerminalToOthers(t *testing.T) {
	c := withStoppedClock(Options{Live: true})
	c.expect(t, 3*time.Second, wipe+"/ working (3s)")
	resume := Questions{Heartbeat: &c.heartbeat}.pauseHeartbeat()
	c.expect(t, time.Hour, wipe)
	resume()
	c.expect(t, time.Second, "")

	c.heartbeat.TerminalTaken = func() bool { return true }
	c.expect(t, time.Hour, "")
	c.heartbeat.TerminalTaken = nil

	c.heartbeat.EndAtFirstResult()
	c.Result("round", "all is well", nil)
	c.expect(t, time.Hour, "")
}

func TestADaemonsHeartbeatEndsOnlyWithItsFirstResult(t *testing.T) {
	c := withStoppedClock(Options{})
	c.heartbeat.EndAtFirstResult()
	c.Notice("starting")
	if c.heartbeat.hasEnded() {
		t.Error("it has ended before the first result")
	}

	c.Result("round", "all is well", nil)
	if !c.heartbeat.hasEnded() {
		t.Error("it has not ended")
	}
}

func TestALogGetsOneLineAMinute(t *testing.T) {
	c := withStoppedClock(Options{})
	defer c.heartbeat.Begin("reading the nodes")()
	c.expect(t, 59*time.Second, "")
	c.expect(t, time.Second, "bastide: still reading the nodes (1m0s)\n")
	c.expect(t, 59*time.Second, "")
	c.expect(t, time.Second, "bastide: still reading the nodes (2m0s)\n")
	if c.out.Len() > 0 {
		t.Errorf("standard output has %q", &c.out)
	}
	withStoppedClock(Options{JSON: true}).expect(t, time.Hour, "")
}

// runRoutinePlan prints a plan, a detail, a step that works and one that fails, and returns both streams.
func runRoutinePlan(o Options, op plan.Op) string {
	c := withStoppedClock(o)
	c.Brief()
	step := blueprint.Step{ID: "machine/cp-1", Kind: blueprint.KindMachine, Name: "cp-1"}
	c.Plan(plan.Plan{Actions: []plan.Action{{Step: step, Op: op, Reason: "the reason"}}}, nil)
	c.Detail("the detail")
	c.Warn("the warning")
	steps := c.Progress("the title", 2)
	steps.Start("works")
	steps.Done("works", 0)
	steps.Failed("fails", 0, errors.New("the error"))
	steps.End()
	return c.out.String() + c.err.String()
}

func TestBriefKeepsOnlyWhatNeedsAttention(t *testing.T) {
	if got := runRoutinePlan(Options{}, plan.Update); strings.Count(got, "\n") != 2 ||
		!strings.Contains(got, "the warning") || !strings.Contains(got, "the error") {
		t.Errorf("got:\n%s", got)
	}
	if got := runRoutinePlan(Options{}, plan.Refuse); !strings.Contains(got, "the reason") {
		t.Errorf("a refused plan is left out:\n%s", got)
	}
	for _, o := range []Options{{Verbose: true}, {JSON: true, Stream: true}} {
		got := runRoutinePlan(o, plan.Update)
		for _, want := range []string{"the reason", "the detail", "the title", "works"} {
			if !strings.Contains(got, want) {
				t.Errorf("%q is not in:\n%s", want, got)
			}
		}
	}
}
