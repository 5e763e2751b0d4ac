package ui

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
	"bastide/internal/plan/price"
)

// jsonPrinter prints documents for scripts. Standard error stays plain text.
type jsonPrinter struct{ *text }

// PlanDocument is a plan: {"type":"plan"}.
type PlanDocument struct {
	Type   string `json:"type"`
	Estate string `json:"estate"`
	blueprint.Place
	ProjectName string `json:"projectName,omitempty"`
	Simulated   bool   `json:"simulated,omitempty"`

	Summary PlanSummary      `json:"summary"`
	Actions []ActionDocument `json:"actions"` // in the order of the run, with those that are up to date
	Strays  []StrayDocument  `json:"strays"`
	Pending []string         `json:"pending,omitempty"` // what the user still has to do; up does not
	Notes   []string         `json:"notes,omitempty"`   // easily overlooked facts about the plan
	Price   *PriceDocument   `json:"price,omitempty"`   // only if it was asked for
	Losing  []string         `json:"losing,omitempty"`  // nodes whose data is deleted
	Grants  []string         `json:"grants,omitempty"`  // who gains which rights
	// for up --approved; empty if up cannot carry the plan out, or with notCompared
	ID string `json:"id,omitempty"`

	NotCompared []string `json:"notCompared,omitempty"` // what a reader could not compare
	ToRestart   []string `json:"toRestart,omitempty"`   // workloads that have read a secret which changes

	ExtraChanges []string `json:"extraChanges,omitempty"` // the notes that describe a change which is not a step

	Harm []string `json:"harm,omitempty"` // what the plan interrupts, stops, deletes and loses, in sentences

	Warnings []string `json:"warnings,omitempty"` // about what is in the cluster; the ID does not cover them

	Preconditions []plan.Problem `json:"preconditions,omitempty"` // those that are not met; only from plan

	Upgrade *PlanDocument `json:"upgrade,omitempty"` // what upgrade would do afterwards; only from plan
}

type ActionDocument struct {
	Step       string          `json:"step"` // kind/name
	Kind       string          `json:"kind"`
	Name       string          `json:"name"`
	Node       string          `json:"node,omitempty"`
	Op         plan.Op         `json:"op"`
	Reason     string          `json:"reason,omitempty"`
	Disruption plan.Disruption `json:"disruption"`
	Needs      []string        `json:"needs"`
	Changes    []plan.Change   `json:"changes"`
	Detail     []string        `json:"detail,omitempty"` // the difference, line by line; secrets are masked

	NotCompared []string `json:"notCompared,omitempty"` // parts that a reader could not compare

	lines    plan.Lines // nil if the document was read from JSON
	existing blueprint.AddOn
}

// StrayDocument is a resource with the estate's tags that the file does not explain.
type StrayDocument struct {
	Kind string `json:"kind"`
	Step string `json:"step,omitempty"`
	ID   string `json:"id"`
	Name string `json:"name"`
	Why  string `json:"why"`
}

// TableDocument is a list. Its type is the table's kind.
type TableDocument struct {
	Type string              `json:"type"`
	Rows []map[string]string `json:"rows"` // keys are the columns in lower camel case
}

// TimelineDocument is a timeline: {"type":"timeline"}. Times are in milliseconds.
type TimelineDocument struct {
	Type  string        `json:"type"`
	Title string        `json:"title,omitempty"`
	Bars  []BarDocument `json:"bars"`
}

type BarDocument struct {
	Label  string `json:"label"`
	From   int64  `json:"fromMs"`
	To     int64  `json:"toMs"`
	Failed bool   `json:"failed"`
	Note   string `json:"note,omitempty"`
}

// ResultDocument is a type, such as {"type":"version"}, followed by the fields of the result.
type ResultDocument struct {
	Type   string
	Result any // must have fields, none of them called type
}

func (r ResultDocument) MarshalJSON() ([]byte, error) {
	fields, err := json.Marshal(r.Result)
	if err != nil {
		return nil, err
	}
	if !bytes.HasPrefix(fields, []byte(`{"`)) {
		return nil, fmt.Errorf("the result %s has no fields: %s", r.Type, fields)
	}
	return fmt.Appendf(nil, `{"type":%q,%s`, r.Type, fields[1:]), nil
}

// RevealDocument holds secret text: a kubeconfig, a talosconfig, a machine configuration or exports
// for a shell.
type RevealDocument struct {
	Type string `json:"type"`
	Name string `json:"name"`
	Text string `json:"text"`
}

// EventDocument is one event of a run: {"type":"event"}.
type EventDocument struct {
	Type  string `json:"type"`
	At    string `json:"at"`    // RFC 3339
	Phase string `json:"phase"` // begin, started, waiting, finished, failed, skipped, end
	Step  string `json:"step,omitempty"`
	Text  string `json:"text,omitempty"` // the title, the reason, or what the step waits for
	Took  int64  `json:"tookMs,omitempty"`
	Total int64  `json:"total,omitempty"` // steps if the phase is begin; bytes if read is set and the size is known

	Read           *int64 `json:"read,omitempty"`           // bytes so far, for a step that reads
	BytesPerSecond int64  `json:"bytesPerSecond,omitempty"` // with read, once it is known
}

// ErrorDocument is the last line of a failed command: {"type":"error"}.
type ErrorDocument struct {
	Type     string            `json:"type"`
	Code     int               `json:"code"` // the exit code
	Errors   []failure         `json:"errors"`
	Problems []outcome.Mistake `json:"problems,omitempty"` // in files, with their positions
	Resume   string            `json:"resume,omitempty"`
}

func (j *jsonPrinter) document(v any) {
	line, err := json.Marshal(v)
	if err != nil {
		j.text.Error(err, "") // a bug in the command's result; the run goes on
		return
	}
	j.print(j.out, advice.Fill(string(line), escaped(j.environment))+"\n")
}

func (j *jsonPrinter) Plan(p plan.Plan, bill *price.Bill) {
	d := planDocument(p, bill)
	d.Simulated = j.simulated()
	if j.o.forPage {
		d.Summary = total(p)
	}

	for i, a := range p.Actions {
		if shown := shownDisruption(a); j.o.forPage && shown != a.Disruption { // the page could not tell that
			d.Actions[i].Disruption = shown
		}
	}

	for _, extra := range p.Extras {
		if extra.AlsoPending && p.Empty() && !j.o.forPage {
			d.Pending = append(slices.Clip(d.Pending), extra.Text)
		}
	}
	j.document(d)
}

func planDocument(p plan.Plan, bill *price.Bill) PlanDocument {
	d := PlanDocument{Type: "plan", Estate: p.Estate, Place: p.Place, Summary: count(p), Actions: []ActionDocument{},
		ProjectName: p.ProjectName,
		Strays:      []StrayDocument{}, Pending: p.Pending, Losing: p.Losing(), ID: p.ID(),
		Notes:         slices.Concat(p.Notes, p.ExtraTexts()),
		ExtraChanges:  p.ExtraTexts(),
		Preconditions: p.Problems,
		Grants:        p.Grants(),
		Harm:          harmOf(p),
		Warnings:      p.LiveWarnings,
		ToRestart:     p.Stale(),
		NotCompared:   p.Uncompared()}
	for _, a := range p.Actions {
		if a.Disruption == "" {
			a.Disruption = plan.None // a refused step disrupts nothing
		}
		d.Actions = append(d.Actions, ActionDocument{Step: a.Step.ID, Kind: string(a.Step.Kind), Name: a.Step.Name, Node: a.Step.Node,
			Op: a.Shown(), Reason: a.Reason, Disruption: a.Disruption, Needs: append([]string{}, a.Step.Needs...),
			Changes: append([]plan.Change{}, a.Changes...), Detail: a.Detail.Texts(), NotCompared: a.Uncompared,
			lines: a.Detail, existing: a.Existing})
	}
	for _, s := range p.Strays {
		d.Strays = append(d.Strays, StrayDocument{string(s.Kind), s.Step, s.CloudID, s.Name, s.Why})
	}
	if p.Upgrade != nil {
		d.Upgrade = new(planDocument(*p.Upgrade, nil))
	}
	if bill != nil {
		d.Price = priceDocument(*bill)
	}
	return d
}

func (j *jsonPrinter) Status(s Status) {
	// Lists are never null, so that scripts can iterate without a check.
	s.Cloud, s.Nodes, s.Problems = append([]CloudItem{}, s.Cloud...), append([]NodeItem{}, s.Nodes...), append([]string{}, s.Problems...)
	s.Causes = append([]problem.Problem{}, s.Causes...)
	if s.Etcd != nil {
		e := *s.Etcd
		e.Members, e.Alarms = append([]EtcdMember{}, e.Members...), append([]string{}, e.Alarms...)
		s.Etcd = &e
	}
	s.Simulated = j.simulated()
	if j.o.forPage {
		j.document(ResultDocument{"status", StatusPage{s, facts(s)}})
		return
	}
	j.document(ResultDocument{"status", s})
}

func (j *jsonPrinter) Verdict(v Verdict) {
	v.Checks = append([]Check{}, v.Checks...)
	v.Simulated = j.simulated()
	j.document(ResultDocument{"verdict", v})
}

func (j *jsonPrinter) Diagnosis(d Diagnosis) {
	j.document(ResultDocument{"diagnosis", diagnosisDocumentOf(d)})
}

func (j *jsonPrinter) Table(t Table) {
	d := TableDocument{Type: t.Kind, Rows: []map[string]string{}}
	for _, r := range t.Rows {
		row := map[string]string{}
		for i, cell := range r {
			row[camel(t.Columns[i])] = cell
		}
		d.Rows = append(d.Rows, row)
	}
	j.document(d)
}

func (j *jsonPrinter) Tables(kind string, v any, _ ...Table) { j.document(ResultDocument{kind, v}) }

func (j *jsonPrinter) Timeline(l Timeline) {
	d := TimelineDocument{Type: "timeline", Title: l.Title, Bars: []BarDocument{}}
	for _, b := range l.Bars {
		d.Bars = append(d.Bars, BarDocument{b.Label, b.From.Milliseconds(), b.To.Milliseconds(), b.Failed, b.Note})
	}
	j.document(d)
}

func (j *jsonPrinter) Result(kind, _ string, v any) { j.document(ResultDocument{kind, v}) }

func (j *jsonPrinter) Verbatim(kind, _ string, v any) { j.document(ResultDocument{kind, v}) }

// Reveal wraps secret text in a document and does not mask it.
func (j *jsonPrinter) Reveal(kind, name, text string) error {
	line, err := json.Marshal(RevealDocument{kind, name, text})
	if err != nil {
		return err
	}
	return j.text.Reveal(kind, name, string(line)+"\n")
}

// Error prints the document, and the text for a person who watches.
func (j *jsonPrinter) Error(err error, resume string) {
	j.text.Error(err, resume)
	failures, code := explain(err)
	j.document(ErrorDocument{"error", int(code), failures, outcome.Mistakes(err), resume})
}

func (j *jsonPrinter) Progress(title string, total int) Progress {
	if !j.o.Stream {
		return j.text.Progress(title, total)
	}
	e := &events{j: j, notes: map[string]string{}}
	e.event(EventDocument{Phase: "begin", Text: title, Total: int64(total)})
	return e
}

// events is the progress of a command whose JSON output is its progress.
type events struct {
	j     *jsonPrinter
	mu    sync.Mutex
	notes map[string]string // the last note of each running step
	end   sync.Once
}

func (e *events) event(d EventDocument) {
	d.Type, d.At = "event", e.j.o.Now().UTC().Format(time.RFC3339Nano)
	e.j.document(d)
}

func (e *events) Start(step string) { e.event(EventDocument{Phase: "started", Step: step}) }

func (e *events) Note(step, waitingFor string) {
	e.note(EventDocument{Phase: "waiting", Step: step, Text: waitingFor})
}

func (e *events) Reading(step, text string, r Reading) {
	e.note(EventDocument{Phase: "waiting", Step: step, Text: text, Read: &r.Read, Total: r.Total, BytesPerSecond: r.BytesPerSecond})
}

// note prints what a step waits for, unless that has not changed.
func (e *events) note(d EventDocument) {
	e.mu.Lock()
	same := e.notes[d.Step] == d.Text
	e.notes[d.Step] = d.Text
	e.mu.Unlock()
	if !same {
		e.event(d)
	}
}

func (e *events) Done(step string, took time.Duration) {
	e.event(EventDocument{Phase: "finished", Step: step, Took: took.Milliseconds()})
}

func (e *events) Failed(step string, took time.Duration, err error) {
	d := EventDocument{Phase: "failed", Step: step, Took: took.Milliseconds()}
	if err != nil {
		d.Text = err.Error()
	}
	e.event(d)
}

func (e *events) Skipped(step, why string) {
	e.event(EventDocument{Phase: "skipped", Step: step, Text: why})
}

func (e *events) End() { e.end.Do(func() { e.event(EventDocument{Phase: "end"}) }) }

// camel turns a column title into a key.
func camel(title string) string {
	words := strings.Fields(strings.ToLower(title))
	for i := 1; i < len(words); i++ {
		words[i] = strings.ToUpper(words[i][:1]) + words[i][1:]
	}
	return strings.Join(words, "")
}
