package ui

import (
	"io"
	"strings"
	"time"

	"bastide/internal/plan"
	"bastide/internal/plan/price"
)

// Record returns a printer that prints as New does, and also writes plans, status, verdicts,
// progress, results, messages and errors to w, one JSON document with each Write. The second printer writes
// only to w. Both mask the same secrets.
func Record(o Options, w io.Writer) (both, only Printer) {
	if o.Redactor == nil {
		o.Redactor = Redact(nil)
	}
	only = New(Options{Out: w, Err: io.Discard, JSON: true, Stream: true, Environment: o.Environment, Now: o.Now,
		Redactor: o.Redactor, Simulated: o.Simulated,
		forPage: true})
	return recorded{New(o), only}, only
}

type recorded struct {
	Printer
	copy Printer
}

// Message is a recorded notice or warning: {"type":"message"}.
type Message struct {
	Text string `json:"text"`
}

func (r recorded) Plan(p plan.Plan, b *price.Bill) { r.Printer.Plan(p, b); r.copy.Plan(p, b) }
func (r recorded) Status(s Status)                 { r.Printer.Status(s); r.copy.Status(s) }
func (r recorded) Verdict(v Verdict)               { r.Printer.Verdict(v); r.copy.Verdict(v) }
func (r recorded) Error(err error, resume string) {
	r.Printer.Error(err, resume)
	r.copy.Error(err, resume)
}
func (r recorded) Notice(s string)  { r.Printer.Notice(s); r.message(s) }
func (r recorded) Detail(s string)  { r.Printer.Detail(s); r.message(s) }
func (r recorded) Warn(s string)    { r.Printer.Warn(s); r.message("warning: " + s) }
func (r recorded) message(s string) { r.copy.Result("message", "", Message{s}) }

// Result records the text of a result. A reading of etcd gets to the report as a document.
func (r recorded) Result(kind, text string, document any) {
	r.Printer.Result(kind, text, document)
	if text != "" && kind != "quorum" {
		r.message(text)
	}
}

func (r recorded) Verbatim(kind, text string, document any) {
	r.Printer.Verbatim(kind, text, document)
	r.message(text)
}

func (r recorded) Table(t Table) { r.Printer.Table(t); r.tables(t) }

func (r recorded) Tables(kind string, document any, tables ...Table) {
	r.Printer.Tables(kind, document, tables...)
	r.tables(tables...)
}

func (r recorded) tables(tables ...Table) {
	var text strings.Builder
	New(Options{Out: &text, Err: io.Discard, Verbose: true}).Tables("", nil, tables...)
	r.message(strings.TrimRight(text.String(), "\n"))
}

func (r recorded) Progress(title string, total int) Progress {
	return recordedProgress{r.Printer.Progress(title, total), r.copy.Progress(title, total)}
}

// recordedProgress records when steps start and end, and not what they wait for.
type recordedProgress struct {
	Progress
	copy Progress
}

func (r recordedProgress) Start(step string) { r.Progress.Start(step); r.copy.Start(step) }

func (r recordedProgress) Done(step string, took time.Duration) {
	r.Progress.Done(step, took)
	r.copy.Done(step, took)
}

func (r recordedProgress) Failed(step string, took time.Duration, err error) {
	r.Progress.Failed(step, took, err)
	r.copy.Failed(step, took, err)
}

func (r recordedProgress) Skipped(step, why string) {
	r.Progress.Skipped(step, why)
	r.copy.Skipped(step, why)
}

// Duration formats a duration as all output does.
func Duration(d time.Duration) string { return short(d) }

// Visible writes out control characters, such as those that change the direction of text.
func Visible(s string) string { return escapeControls(s, false) }
