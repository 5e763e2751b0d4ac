package cli

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/spf13/cobra"

	"bastide/internal/command/history"
	"bastide/internal/estate"
	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/shell"
	"bastide/internal/session"
	"bastide/internal/ui"
)

func init() { add("inspect", (*app).historyCommand) }

// runList is the JSON output of history. Its runs have no steps.
type runList struct {
	Estate string        `json:"estate"`
	Runs   []history.Run `json:"runs"`
	Older  int           `json:"older"` // how many runs --max leaves out
}

func (a *app) historyCommand() *cobra.Command {
	var most int
	var since, until string
	cmd := &cobra.Command{
		Use:   "history ENV [RUN]",
		Short: "List who changed the estate, or show one run",
		Long: `List the runs that took the estate's lock, newest first, with the user, time, command,
commit and result. To see a run's plan and steps, pass its ID or an ID prefix.

Each run's journal is stored in the estate's bucket, encrypted to those who were admins
and operators at the time. If your age key cannot decrypt a journal, the run is listed
with the result unknown.`,
		Example: "  bastide history envs/staging\n" +
			"  bastide history envs/staging --since 7d\n" +
			"  bastide history envs/staging 1f2e3d4c",
		Args: cobra.RangeArgs(1, 2),
		RunE: func(cmd *cobra.Command, args []string) error {
			q, err := historyQuery(args[1:], most, since, until)
			if err != nil {
				return err
			}
			return a.in(cmd.Context(), args[0], session.Config{Need: estate.Place},
				func(ctx context.Context, s operation.Env) error {
					runs, older, err := history.Page(ctx, s.Session, q)
					switch {
					case err != nil:
						return err
					case q.ID == "":
						a.showRuns(runList{s.Estate.Name, runs, older})
					case runs[0].Unread != "":
						return outcome.CannotTell("cannot read the journal of the run "+oneLine(runs[0].ID), oneLine(runs[0].Unread), "")
					default:
						a.ui.Result("run", describeRun(runs[0]), runs[0])
					}
					return nil
				})
		},
	}
	cmd.Flags().IntVar(&most, "max", 20, "list at most this many runs; 0 for all")
	cmd.Flags().StringVar(&since, "since", "", "list only runs since this time, such as 36h, 7d or 2026-12-24 (UTC)")
	cmd.Flags().StringVar(&until, "until", "", "list only runs that began before this time, written as for --since")
	return cmd
}

func historyQuery(id []string, most int, since, until string) (history.Query, error) {
	q := history.Query{Max: most}
	switch {
	case len(id) > 0 && id[0] == "": // a variable that was not set
		return q, outcome.Refuse("the run's ID is empty", "", "name one from the list, or leave it out")
	case len(id) > 0:
		return history.Query{ID: id[0]}, nil
	case most < 0:
		return q, outcome.Refuse("--max is negative", "", "write a number of runs, or 0 for all")
	}

	var sinceErr, untilErr error
	q.Since, sinceErr = pastTime("--since", since)
	q.Until, untilErr = pastTime("--until", until)
	if !q.Until.IsZero() && !q.Since.Before(q.Until) {
		return q, outcome.Refuse("--until is not after --since", "a date alone means its midnight", "write a later time")
	}
	return q, cmp.Or(sinceErr, untilErr)
}

// pastTime reads an age or a time. An empty text gives the zero time.
func pastTime(flag, text string) (none time.Time, _ error) {
	if text == "" {
		return none, nil
	}
	if d, err := time.ParseDuration(estate.SpellDuration(text)); err == nil && d > 0 {
		return time.Now().Add(-d), nil
	}
	for _, form := range []string{time.RFC3339, "2006-01-02T15:04:05", "2006-01-02T15:04", time.DateTime,
		"2006-01-02 15:04", time.DateOnly} {
		if at, err := time.Parse(form, text); err == nil {
			return at, nil
		}
	}
	return none, outcome.Refuse(flag+" does not understand "+text, "", "write a time such as 36h, 7d or 2026-12-24T12:00")
}

// commitOf names the commit of a run with its first characters.
func commitOf(r history.Run, length int) string {
	commit := oneLine(r.Commit[:min(length, len(r.Commit))])
	if r.Modified {
		commit += " (modified)"
	}
	return commit
}

func (a *app) showRuns(list runList) {
	t := ui.Table{Kind: "history", Columns: []string{"run", "began (UTC)", "who", "took", "result", "command"},
		Empty: list.Estate + " has no such run"}
	withCommits := slices.ContainsFunc(list.Runs, func(r history.Run) bool { return r.Commit != "" })
	if withCommits {
		t.Columns = slices.Insert(t.Columns, 3, "commit")
	}
	unread := map[string][]string{}
	var reasons []string
	for i, r := range list.Runs {
		id := oneLine(r.ID)
		who := r.Who()
		if r.Actor != "" {
			who += " for " + r.Actor
		}
		t.Rows = append(t.Rows, []string{id, r.Began.UTC().Format(time.DateTime), cmp.Or(oneLine(who), "-"), tookOf(r),
			string(r.Result), cmp.Or(oneLine(r.Command), "-")})
		if withCommits {
			t.Rows[i] = slices.Insert(t.Rows[i], 3, cmp.Or(commitOf(r, 8), "-"))
		}
		list.Runs[i].Steps = nil
		if r.Unread == "" {
			continue
		}
		if !slices.Contains(reasons, r.Unread) {
			reasons = append(reasons, r.Unread)
		}
		unread[r.Unread] = append(unread[r.Unread], id)
	}
	a.ui.Tables("history", list, t)
	for _, why := range reasons {
		a.ui.Notice("cannot read the journal of " + strings.Join(unread[why], ", ") + ": " + oneLine(why))
	}
	if list.Older > 0 {
		a.ui.Notice(fmt.Sprintf("older runs that are not listed: %d; --max 0 lists all", list.Older))
	}
}

func tookOf(r history.Run) string {
	if r.Ended == nil {
		return "-"
	}
	return r.Ended.Sub(r.Began).Round(time.Second).String()
}

// describeRun is the text of one run: who ran what with which result, and then each step.
func describeRun(r history.Run) string {
	var b strings.Builder
	who := r.Who()
	if r.Person != "" && r.User != "" {
		who += " (" + r.User + ")"
	}
	result := string(r.Result)
	if r.Result == history.Killed {
		result += "; the journal has no end, and may lack the last 30 seconds"
	}
	const unknown = "not in this journal"
	for _, field := range [][2]string{{"run", r.ID}, {"began", outcome.Time(r.Began)},
		{"took", tookOf(r)}, {"who", cmp.Or(who, unknown)},
		{"actor", r.Actor}, {"CI run", r.Run}, {"commit", commitOf(r, 64)},
		{"bastide", cmp.Or(r.Version, unknown)}, {"command", r.Command}, {"result", result}, {"error", r.Error}} {
		if field[1] != "" {
			fmt.Fprintf(&b, "%-9s%s\n", field[0]+":", oneLine(field[1]))
		}
	}
	for i, step := range r.Steps {
		if i == 0 || (step.Plan != "" && step.Planned != r.Steps[i-1].Planned) {
			fmt.Fprintf(&b, "\n%s:\n", cmp.Or(oneLine(step.Plan), "steps"))
		}
		about := []string{step.Reason}
		if step.Reason == "" {
			about = nil
		}
		if step.Disruption != "" && step.Disruption != "none" {
			about = append(about, "disruption: "+step.Disruption)
		}
		if step.TookMS >= 1000 {
			about = append(about, "took "+seconds(step.TookMS).String())
		}
		line := fmt.Sprintf("  %-9s %-7s %s  %s", step.Result, step.Op, step.ID, strings.Join(about, "; "))
		b.WriteString(strings.TrimRight(oneLine(line), " ") + "\n")
		for _, change := range step.Changes {
			b.WriteString("      " + oneLine(change) + "\n")
		}
		if step.Error != "" {
			b.WriteString("      error: " + oneLine(step.Error) + "\n")
		}
	}
	return b.String()
}

// oneLine keeps a text from the bucket from adding a line or a colour, both of which the printer allows.
func oneLine(text string) string {
	var b strings.Builder
	for _, r := range text {
		switch {
		case r == '\n' || r == '\t':
			b.WriteByte(' ')
		case unicode.IsControl(r):
			fmt.Fprintf(&b, `\u%04x`, r)
		default:
			b.WriteRune(r)
		}
	}
	return b.String()
}

// commandLine is what the user typed, for the journal. Keys are masked first, because quotes could hide one.
func (a *app) commandLine(args []string) string {
	words := []string{"bastide"}
	for _, arg := range args {
		words = append(words, a.redactor.String(arg))
	}
	return shell.Command(words...)
}
