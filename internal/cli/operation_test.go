package cli_test

import (
	"context"
	"os"
	"strings"
	"testing"

	"bastide/internal/blueprint"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/run"
	"bastide/internal/session"
)

// An operation asks once for each plan that it carries out, and always releases the lock.
func TestOperations(t *testing.T) {
	s := newStage(t)
	opened, err := session.Open(session.Config{Writes: true, Path: s.Env, LookupEnv: os.LookupEnv, Command: "bastide test", Notice: func(string) {}})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = opened.Close() }()
	for name, c := range map[string]struct {
		plans, want string // the steps of each reading; + means that more follows
		code        outcome.Code
	}{
		"nothing to do":              {"-", "look show", outcome.Done},
		"one plan":                   {"a a", "look show ask:a begun look begun carry:a", outcome.Done},
		"another run changed it":     {"a b", "look show ask:a begun look show ask:b begun carry:b", outcome.Done},
		"another run did it":         {"a -", "look show ask:a begun look", outcome.Done},
		"more can be seen then":      {"a+ a+ b", "look show ask:a begun look begun carry:a look show ask:b begun carry:b", outcome.Done},
		"refused":                    {"no", "look show ask:no", outcome.Refused},
		"refused after it changed":   {"a no", "look show ask:a begun look show ask:no", outcome.Refused},
		"failed":                     {"bad bad bad", "look show ask:bad begun look begun carry:bad", outcome.Failed},
		"failed before more is done": {"bad+ bad+ b", "look show ask:bad begun look begun carry:bad", outcome.Failed},
	} {
		t.Run(name, func(t *testing.T) {
			var trace []string
			say := func(what string) { trace = append(trace, what) }
			looks := strings.Fields(c.plans)
			err := operation.Operation{
				Session: opened,
				Begun:   func(string) { say("begun") },
				Account: func(string, int) (func(run.Event), func()) { return func(run.Event) {}, func() {} },
				Propose: func(context.Context) (operation.Proposal, error) {
					say("look")
					step, more := strings.CutSuffix(looks[0], "+")
					looks = looks[1:]
					p := operation.Proposal{More: more, Show: func() { say("show") },
						Ask: func(context.Context) error {
							say("ask:" + step)
							if step == "no" {
								return outcome.Refuse("nothing was done", "", "")
							}
							return nil
						},
						Carry: func(context.Context, func(run.Event)) error {
							say("carry:" + step)
							if step == "bad" {
								return outcome.Fail("it broke", "", "")
							}
							return nil
						}}
					if step != "-" {
						p.Plan.Actions = []plan.Action{{Step: blueprint.Step{ID: step}, Op: plan.Create}}
					}
					return p, nil
				},
			}.Run(t.Context())
			if got := strings.Join(trace, " "); got != c.want || outcome.CodeOf(err) != c.code {
				t.Errorf("%v\n got %s\nwant %s", err, got, c.want)
			}
			kept, err := opened.Store()
			if err != nil {
				t.Fatal(err)
			}
			if lock, err := kept.Current(t.Context()); lock != nil || err != nil {
				t.Errorf("the lock is still there: %v, %v", lock, err)
			}
		})
	}
}
