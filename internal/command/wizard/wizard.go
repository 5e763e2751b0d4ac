// Package wizard writes a new environment: it asks a few questions, offers what the account has, and
// creates the file, the keys and the secrets bundle. It only reads from Scaleway, and replaces no file.
package wizard

import (
	"context"
	"errors"
	"io"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/price"
	"bastide/internal/scaleway/api"
	"bastide/internal/ui"
)

// Config names the folder and says how to reach the user and Scaleway.
type Config struct {
	Dir     string
	Home    string
	Extends string            // the base of a second environment; then nothing is asked
	Given   map[string]string // answers by the name of their flag
	API     api.Options       // without an estate
	// Ask asks until accept takes an answer; nil takes the defaults.
	Ask    func(ctx context.Context, q ui.Question, accept func(string) error) error
	Notice func(string)
	// LookupEnv reads the environment, which can name mirrors.
	LookupEnv func(string) (string, bool)
}

// Result is a new environment.
type Result struct {
	Estate *estate.Estate
	Files  []File
	Bill   price.Bill
	// Inherited is what a second environment has from its base, and perhaps should not.
	Inherited estate.Problems
}

type wizard struct {
	Config
	answers
	account
}

// Run asks all questions, and only then writes.
func Run(ctx context.Context, c Config) (*Result, error) {
	f, err := openFolder(c.Dir)
	if err != nil {
		return nil, err
	}
	w := &wizard{Config: c, answers: defaults(c.Dir, f.recipient)}
	for _, s := range Settings {
		if value, given := c.Given[s.Flag]; given {
			if err := w.set(s, value); err != nil {
				return nil, outcome.Refuse("--"+s.Flag+" cannot be used", "", "").Because(err)
			}
		}
	}
	if c.Extends != "" {
		return w.extend(f)
	}

	w.warnOfEmptyReceivers()
	takeVersions := w.askForVersions(ctx)
	w.connect()
	if err := w.askOpenQuestions(ctx); err != nil {
		return nil, err
	}
	takeVersions()
	return w.finish(ctx, f)
}

// set takes an answer if the file is valid with it.
func (w *wizard) set(s Setting, value string) error {
	next, err := w.with(s, value)
	if err == nil {
		w.answers = next
	}
	return err
}

func (w *wizard) with(s Setting, value string) (answers, error) {
	next := w.answers
	*s.field(&next) = value
	if s.Flag == "preset" {
		if err := next.takePreset(); err != nil {
			return next, err
		}
	}
	next.respell()
	return next, next.check(w.Home)
}

// askOpenQuestions settles each setting that has no flag. A script need not answer the optional questions: they are
// left out if flags have answered all others, and after the end of the input.
func (w *wizard) askOpenQuestions(ctx context.Context) error {
	asked := false
	for _, s := range Settings {
		applies := s.title != "" && !w.gave(s.Flag) && (s.applies == nil || s.applies(w))
		if !applies || (s.optional && !asked) {
			continue
		}

		q := w.question(ctx, s)
		accept := func(value string) error { return w.set(s, value) }
		if w.Ask == nil || (s.matters != nil && !s.matters(w)) {
			if err := accept(q.Default); err != nil {
				return err
			}
			continue
		}

		asked = true
		if err := w.Ask(ctx, q, accept); s.optional && errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
	}
	return nil
}

// question offers the choices with which the file is valid.
func (w *wizard) question(ctx context.Context, s Setting) ui.Question {
	q := ui.Question{Title: s.title, Why: s.why, Default: *s.field(&w.answers)}
	if s.offer != nil {
		q.Choices = slices.DeleteFunc(s.offer(w, ctx), func(c ui.Choice) bool {
			_, err := w.with(s, c.Value)
			return err != nil
		})
	}
	if len(q.Choices) > 0 {
		q.Default = q.Choices[0].Value
	}
	return q
}

func (w *wizard) finish(ctx context.Context, f *folder) (*Result, error) {
	if w.DNSZone != "" && !w.Serves() {
		return nil, outcome.Refuse("--dns-zone requires a host", "the estate has no host",
			"add --host with a name in that zone")
	}
	if err := w.inlineDefaultKey(w.Home); err != nil {
		return nil, err
	}
	text, e, err := w.file()
	if err != nil {
		return nil, err
	}
	g, err := blueprint.Build(e, nil, nil)
	if err != nil {
		return nil, outcome.Refuse("cannot plan such an estate", "", "run the command again with other answers").Because(err)
	}
	for _, p := range w.allowance(ctx).Advise(e.Nodes(), w.readRoom(ctx)) {
		w.Notice("warning: " + p.String())
	}
	if w.gave("worker-type") && !w.HasWorkers() && !w.HasTenant() {
		w.Notice("--worker-type has no effect, because the estate has no workers; add --workers to get some")
	}
	if !w.HasWorkers() {
		w.Notice(withoutWorkers(e))
	}
	if w.AdmitsCaller() {
		w.Notice(callerTradeOff(e))
	}
	if note := e.Talos.SupportNote(); note != "" {
		w.Notice(note)
	}

	bill := price.Make(g, nil, w.prices(ctx))
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	f.values = w.Receivers()
	files, err := f.write(text, e, w.SSHKey == newKey)
	return &Result{Estate: e, Files: files, Bill: bill}, err
}

// withoutWorkers says what an estate gives up if its control plane runs the applications.
func withoutWorkers(e *estate.Estate) string {
	text := "your applications share their nodes with etcd and the cluster's keys, " +
		"and nothing reboots a dead node of the control plane."
	if e.Public() {
		text += " The HTTPS proxy faces the internet on those same nodes."
	}
	if e.ControlPlane.Count == 1 {
		text += " With one node, each reboot is an outage, and only a heartbeat can tell you that the node has died."
	}
	return text
}
