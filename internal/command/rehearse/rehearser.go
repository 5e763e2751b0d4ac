package rehearse

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan/blueprint"
	"bastide/internal/rehearsal"
	"bastide/internal/ui"
	"bastide/internal/ui/report"
)

// rehearser runs the commands of a rehearsal and collects the results. It stops at the first
// failure.
type rehearser struct {
	*Options
	file   *estate.Estate
	play   *rehearsal.Play
	bars   []ui.Bar
	checks []ui.Check
	played []report.Fault
	failed bool

	refused []string // the checks that failed because their command refused

	reads    func(document []byte) // gets what the command that runs prints; optional
	troubled bool                  // the command that runs may leave problems

	unverified []ui.NotRehearsed // checks of verify that could not run

	disaster string // that is rehearsed; empty for the whole life
}

func (r *rehearser) runAll(ctx context.Context) {
	env := r.play.Stage.Env
	r.run(ctx, "up", outcome.Done, "up", env, "--yes")
	r.countWrites(ctx, "a second up writes nothing", func() {
		r.run(ctx, "up again", outcome.Done, "up", env, "--yes")
	})
	r.run(ctx, emptyPlan, outcome.Done, "plan", env, "--exit-code")
	r.run(ctx, "status", outcome.Done, "status", env)
	r.verify(ctx)
	if r.Keep {
		return
	}
	// The region is temporary, so nothing in it is worth keeping.
	r.unprotect(ctx)
	if r.file.IsProtected() {
		r.run(ctx, "destroy refuses", outcome.Refused, "destroy", env, "--yes")
		r.check("the copy says protected: false", func() (bool, string) {
			if err := r.play.Stage.Unprotect(); err != nil {
				return false, err.Error()
			}
			return true, "your own file is unchanged"
		})
	}
	r.run(ctx, "destroy", outcome.Done, "destroy", env, "--delete-data", strings.Join(blueprint.DataClasses, ","),
		"--confirm", r.file.Name)
	r.check("nothing is left in the region", func() (bool, string) {
		owned, err := r.play.Owned(ctx)
		if err != nil {
			return false, err.Error()
		}
		return len(owned) == 0, strings.Join(owned, ", ")
	})
}

// unprotect removes the protection of secrets, which would stop destroy.
func (r *rehearser) unprotect(ctx context.Context) {
	if r.failed ||
		!slices.ContainsFunc(r.file.Services.Secrets, func(s estate.SecretContainer) bool { return s.Protected }) {
		return
	}
	r.check("protection is removed", func() (bool, string) {
		n, err := r.play.Unprotect(ctx)
		if err != nil {
			return false, err.Error()
		}
		return true, fmt.Sprintf("only in the simulated region, so that destroy can delete its secrets: %d", n)
	})
}

// emptyPlan is the name of a stage in the verdict.
const emptyPlan = "plan is empty"

// announce names the next stage. Without --verbose, its steps appear only if they are slow or fail.
func (r *rehearser) announce(stage string) {
	r.UI.Brief()
	switch stage {
	case "up again":
		stage += ", which should change nothing"
	case emptyPlan:
		stage = "plan, which should find nothing left to do"
	}
	r.UI.Notice("rehearsing: " + stage)
}

// run runs one command and shows its progress. It returns the command's messages.
func (r *rehearser) run(ctx context.Context, name string, want outcome.Code, args ...string) string {
	if r.failed {
		return ""
	}
	r.announce(name)
	from := r.play.Elapsed()
	recorded := r.record(name, args)
	steps := map[string]time.Duration{}
	var progress ui.Progress
	code, words, err := r.play.Run(ctx, func(e rehearsal.Event) {
		switch e.Phase {
		case "begin":
			progress = r.UI.Progress(e.Text, e.Total)
		case "started":
			steps[e.Step] = r.play.Elapsed()
			progress.Start(e.Step)
		case "waiting":
			progress.Note(e.Step, e.Text)
		case "finished", "failed":
			took := time.Duration(e.Took) * time.Millisecond
			r.bars = append(r.bars,
				ui.Bar{Label: e.Step, From: steps[e.Step], To: r.play.Elapsed(), Failed: e.Phase == "failed", Step: true})
			if e.Phase == "failed" {
				progress.Failed(e.Step, took, fmt.Errorf("%s", e.Text))
			} else {
				progress.Done(e.Step, took)
			}
		case "skipped":
			progress.Skipped(e.Step, e.Text)
		case "end":
			progress.End()
			progress = nil
		}
	}, args...)
	if progress != nil {
		progress.End()
	}
	passed := err == nil && (code == want || (r.troubled && code == outcome.Failed))
	recorded(passed, words)
	r.bars = append(r.bars, ui.Bar{Label: name, From: from, To: r.play.Elapsed(), Failed: !passed})
	r.check(name, func() (bool, string) {
		switch {
		case err != nil:
			return false, err.Error()
		case !passed:
			if code == outcome.Refused {
				r.refused = append(r.refused, name)
			}
			return false, fmt.Sprintf("exit code %d, want %d: %s", code, want, r.cause(words))
		}
		return true, fmt.Sprintf("exit code %d", code)
	})
	return words
}

// cause is the error in a command's messages. The command to resume stays only if the region does.
func (r *rehearser) cause(words string) string {
	if _, failure, found := strings.Cut(words, outcome.Prefix+outcome.ErrorLabel); found {
		words = failure
	}
	if !r.Keep {
		words, _, _ = strings.Cut(words, "\n"+outcome.ResumeLabel)
	}
	return words
}

// countWrites checks that a command changes nothing at Scaleway.
func (r *rehearser) countWrites(ctx context.Context, name string, command func()) {
	if r.failed {
		return
	}
	before, err := r.play.Writes(ctx)
	command()
	if r.failed {
		return
	}
	r.check(name, func() (bool, string) {
		after, err2 := r.play.Writes(ctx)
		if err != nil || err2 != nil {
			return false, fmt.Sprint(err, err2)
		}
		if after == before {
			return true, "no API call changed anything"
		}
		return false, fmt.Sprintf("%d API calls changed something", after-before)
	})
}

func (r *rehearser) check(name string, f func() (bool, string)) {
	if r.failed {
		return
	}
	passed, detail := f()
	r.failed = !passed
	r.checks = append(r.checks, ui.Check{Name: name, Passed: passed, Detail: detail})
}

func (r *rehearser) verdict(name string) ui.Verdict {
	v := ui.Verdict{
		Passed: !r.failed, Checks: r.checks, Sentence: fmt.Sprintf("up and destroy work for %s: the rehearsal passed", name),
	}
	switch {
	case r.failed:
		v.Sentence = fmt.Sprintf("the rehearsal of %s failed at %s", name, r.checks[len(r.checks)-1].Name)
	case r.disaster != "":
		v.Sentence = fmt.Sprintf("%s survives %s", name, r.disaster)
	case r.Keep:
		v.Sentence = name + " is up and was left running"
	}
	return v
}

// runDisaster plays one disaster and checks what bastide does about it.
func (r *rehearser) runDisaster(ctx context.Context, d rehearsal.Disaster) {
	r.disaster = d.Name
	r.UI.Notice(d.Name + ": " + d.Story)
	for _, act := range d.Acts {
		if r.failed {
			return
		}
		at := time.Now()
		args, environ, err := r.play.Prepare(ctx, r.file, act)
		if err != nil {
			r.check(act.Title, func() (bool, string) { return false, err.Error() })
			return
		}
		r.play.Further = environ
		r.troubled = act.MayFail
		if act.Kill > 0 {
			r.runKilled(ctx, act, args)
		} else if words := r.run(ctx, act.Title, act.Want, args...); !strings.Contains(words, act.Says) {
			r.check("it says why", func() (bool, string) {
				return false, fmt.Sprintf("its messages lack %q: %s", act.Says, words)
			})
		}
		r.troubled = false
		if act.Then != nil {
			r.check(act.Shows, func() (bool, string) {
				seen, err := act.Then(ctx, r.play)
				if err != nil {
					return false, err.Error()
				}
				return true, seen
			})
		}
		r.reportAct(ctx, act, at)
	}
	r.play.Further = nil
	if !d.Down {
		r.verify(ctx)
	}
}

func (r *rehearser) runKilled(ctx context.Context, act rehearsal.Act, args []string) {
	r.announce(act.Title)
	from := r.play.Elapsed()
	recorded := r.record(act.Title, args)
	kills, code, err := r.play.RunKilled(ctx, act.Kill, args...)
	passed := err == nil && code == act.Want
	recorded(passed, "")
	r.bars = append(r.bars, ui.Bar{Label: act.Title, From: from, To: r.play.Elapsed(), Failed: !passed})
	r.check(act.Title, func() (bool, string) {
		if err != nil {
			return false, err.Error()
		}
		return passed, fmt.Sprintf("killed %d times, then exit code %d", kills, code)
	})
}
