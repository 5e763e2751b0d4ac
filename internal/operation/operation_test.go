package operation_test

import (
	"context"
	"strings"
	"testing"

	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/price"
	"bastide/internal/plan/run"
)

// user agrees to all questions but one, and notes what happens.
type user struct {
	declines string
	trace    []string
}

func (u *user) note(what string)                                { u.trace = append(u.trace, what) }
func (u *user) Notice(string)                                   {}
func (u *user) ShowPlan(*estate.Estate, plan.Plan, *price.Bill) {}
func (u *user) Resume(string)                                   { u.note("begun") }

func (u *user) Progress(string, int) (operation.Report, func()) { return func(run.Event) {}, func() {} }

func (u *user) Confirm(_ context.Context, question string) error {
	u.note("ask:" + question)
	if question == u.declines {
		return outcome.Refuse("nothing was done", "you answered no", "")
	}
	return nil
}

func (u *user) ConfirmLoss(_ context.Context, loss, _ string) error {
	u.note("type:" + loss)
	return nil
}

// locker counts the locks that are held.
type locker struct{ held int }

func (l *locker) Command() string                           { return "bastide test" }
func (l *locker) OrBusy(_ context.Context, err error) error { return err }
func (l *locker) Note(run.Event)                            {}
func (l *locker) Release(context.Context, error)            { l.held-- }

func (l *locker) Hold(ctx context.Context) (context.Context, operation.Lock, error) {
	l.held++
	return ctx, l, nil
}

// An operation asks once for each plan that it applies, and always releases the lock.
func TestOperations(t *testing.T) {
	for name, c := range map[string]struct {
		plans, want string // the step of each reading; + means that more follows, * that its answer covers that
		code        outcome.Code
	}{
		"nothing to do":              {"-", "look show", outcome.Done},
		"one plan":                   {"a a", "look show ask:a begun look begun apply:a", outcome.Done},
		"another run changed it":     {"a b", "look show ask:a begun look show ask:b begun apply:b", outcome.Done},
		"another run did it":         {"a -", "look show ask:a begun look", outcome.Done},
		"more can be seen then":      {"a+ a+ b", "look show ask:a begun look begun apply:a look show ask:b begun apply:b", outcome.Done},
		"refused":                    {"no", "look show ask:no", outcome.Refused},
		"refused after it changed":   {"a no", "look show ask:a begun look show ask:no", outcome.Refused},
		"failed":                     {"bad bad bad", "look show ask:bad begun look begun apply:bad", outcome.Failed},
		"failed before more is done": {"bad+ bad+ b", "look show ask:bad begun look begun apply:bad", outcome.Failed},
		"one answer covers the rest": {"a* a* b", "look show ask:a begun look begun apply:a look show begun apply:b", outcome.Done},
		"but not a loss":             {"a* a* loss", "look show ask:a begun look begun apply:a look show type:loss begun apply:loss", outcome.Done},
		"nor a further deletion":     {"a* a* rm", "look show ask:a begun look begun apply:a look show ask:rm begun apply:rm", outcome.Done},
		"a loss without steps":       {"a+ a+ bare", "look show ask:a begun look begun apply:a look show type:bare begun apply:bare", outcome.Done},
		"nor another first plan":     {"a* b", "look show ask:a begun look show ask:b begun apply:b", outcome.Done},
		"no progress": {strings.Repeat("a+ ", 7), "look show ask:a begun" + strings.Repeat(" look begun apply:a", 5) + " look",
			outcome.Failed},
	} {
		t.Run(name, func(t *testing.T) {
			u := &user{declines: "no"}
			l := &locker{}
			looks := strings.Fields(c.plans)
			look := func(context.Context) (seen string, _ error) {
				u.note("look")
				seen, looks = looks[0], looks[1:]
				return seen, nil
			}
			passes := func(context.Context, string) (*operation.Proposal, error) { return nil, nil }
			err := operation.Run(t.Context(), l, u, look, passes, func(_ context.Context, seen string) (*operation.Proposal, error) {
				step := strings.TrimRight(seen, "+*")
				p := &operation.Proposal{More: step != seen, Covers: strings.HasSuffix(seen, "*"), Question: step, Show: func() { u.note("show") },
					Apply: func(context.Context, operation.Report) error {
						u.note("apply:" + step)
						if step == "bad" {
							return outcome.Fail("it broke", "", "")
						}
						return nil
					}}
				if step == "loss" {
					p.Loss = step
				}
				if step == "bare" {
					p.Title = step
					p.Loss = step
					p.OtherWork = true
				} else if step != "-" {
					p.Plan.Actions = []plan.Action{{Step: blueprint.Step{ID: step}, Op: plan.Create}}
				}
				if step == "rm" {
					p.Plan.Actions[0].Op = plan.Delete
				}
				return p, nil
			})
			if got := strings.Join(u.trace, " "); got != c.want || outcome.CodeOf(err) != c.code || l.held != 0 {
				t.Errorf("%v, %d locks held\n got %s\nwant %s", err, l.held, got, c.want)
			}
		})
	}
}
