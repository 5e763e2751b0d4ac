package report

import (
	"cmp"
	"crypto/sha256"
	_ "embed"
	"encoding/base64"
	"fmt"
	"html/template"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"bastide/internal/outcome"
	"bastide/internal/outcome/problem"
	"bastide/internal/outcome/words"
	"bastide/internal/plan/price"
	"bastide/internal/talos/quorum"
	"bastide/internal/ui"
	"bastide/internal/ui/picture"
)

var (
	//go:embed page.html
	layout string
	//go:embed page.css
	style string
	//go:embed page.js
	script string
)

// page is what the template sees.
type page struct {
	facts
	Code    outcome.Code
	Picture template.HTML
	Style   template.CSS
	Script  template.JS
	Digest  string // of the script: the browser runs no other
}

func (r *Report) html(code outcome.Code) (string, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	sum := sha256.Sum256([]byte(script))
	p := page{facts: r.facts, Code: code, Style: template.CSS(style), Script: template.JS(script), Digest: base64.StdEncoding.EncodeToString(sum[:])}
	if r.Map != nil {
		p.Picture = template.HTML(r.Map.SVG(r.states))
	}
	t, err := template.New("page").Funcs(template.FuncMap{
		"join": strings.Join, "plural": words.Plural, "signed": price.Signed, "place": p.place, "firstLine": firstLine,
		"prose": prose,
		"since": func(at time.Time) string { return ui.Duration(at.Sub(p.Own.From)) },
		"took":  func(from, to time.Time) string { return ui.Duration(to.Sub(from)) },
	}).Parse(layout)
	if err != nil {
		return "", err
	}
	var b strings.Builder
	err = t.Execute(&b, p)
	return signature + ui.Visible(b.String()), err
}

var backticked = regexp.MustCompile("`([^`\n]+)`")

// prose escapes a message, and formats the commands between its backticks as code.
func prose(text string) template.HTML {
	return template.HTML(backticked.ReplaceAllString(template.HTMLEscapeString(text), "<code>$1</code>"))
}

func firstLine(text string) string {
	line, _, _ := strings.Cut(text, "\n")
	return line
}

// Length is that of the timeline.
func (p page) Length() time.Duration { return max(p.Own.To.Sub(p.Own.From), time.Millisecond) }

// place puts a bar on the timeline.
func (p page) place(from, to time.Time) template.CSS {
	percent := p.Length().Seconds() / 100
	return template.CSS(fmt.Sprintf("left:%.3f%%;width:%.3f%%", from.Sub(p.Own.From).Seconds()/percent, max(to.Sub(from), 0).Seconds()/percent))
}

type headline struct{ Tone, Word, Sentence string }

// Headline is the verdict, with a mark if it is simulated.
func (p page) Headline() headline {
	c := p.Own
	simulated := (c.Verdict != nil && c.Verdict.Simulated) || (p.Status != nil && p.Status.Simulated) ||
		(len(c.Plans) > 0 && c.Plans[0].Simulated)

	h := p.verdict()
	h.Sentence += ui.Mark(simulated)
	return h
}

// verdict follows the exit code, whatever the command printed before.
func (p page) verdict() headline {
	c := p.Own
	h := headline{"good", "Passed", ""}
	switch {
	case c.State == unfinished:
		return headline{"warn", "Not finished", "the command is still running, or it was killed"}
	case c.Error != nil:
		h.Sentence = firstLine(c.Error.Errors[0].What)
	case c.Verdict != nil && len(c.Verdict.Skipped) > 0:
		h = headline{"warn", "Incomplete", c.Verdict.Sentence}
	case c.Verdict != nil:
		h.Sentence = c.Verdict.Sentence
	case p.Status != nil && problem.OnlyFailedReadings(p.Status.Causes):
		return headline{"warn", "Not fully checked", p.Status.Causes[0].Text()}
	case p.Status != nil && !p.Status.Healthy:
		return headline{"bad", "Not healthy", p.Status.Estate + " has " + words.Count(len(c.Problems), "problem")}
	case p.Status != nil:
		h = headline{"good", "Healthy", healthySentence(p.Status)}
	case len(c.Steps) > 0: // the plan is what was done
		h.Sentence = words.Count(len(c.Steps), "step") + " done"
	case len(c.Plans) > 0 && len(c.Plans[0].Rows()) > 0:
		h = headline{"info", "Changes", c.Plans[0].Summary.String()}
	case len(c.Plans) > 0 && len(c.Plans[0].ExtraChanges) > 0:
		h = headline{"info", "Changes", strings.Join(c.Plans[0].ExtraChanges, "; ")}
	case len(c.Plans) > 0 && c.Plans[0].Upgrade != nil:
		h = headline{"info", "Upgrade", c.Plans[0].Upgrade.Summary.String()}
	case len(c.Plans) > 0 && len(c.Plans[0].NotCompared) > 0:
		h = headline{"info", "No visible change", ui.NotComparedNote(c.Plans[0].NotCompared)}
	case len(c.Plans) > 0:
		h = headline{"good", "Up to date", "up has nothing to do"}
	}
	if c.State == picture.Failed {
		words := map[outcome.Code]string{outcome.Refused: "Refused", outcome.Unknown: "Unknown", outcome.Interrupted: "Interrupted"}
		h.Tone, h.Word = "bad", cmp.Or(words[p.Code], "Failed")
	}
	return h
}

// healthySentence claims that all checks passed only if nothing was left out. A task may name a check that did not run.
func healthySentence(s *ui.StatusPage) string {
	var caveats []string
	for _, f := range s.Facts {
		if f.Unchecked {
			caveats = append(caveats, strings.TrimPrefix(f.Text, "note: "))
		}
	}
	if len(s.Pending) > 0 {
		caveats = append(caveats, "action required: "+words.Count(len(s.Pending), "item"))
	}

	if len(caveats) == 0 {
		return s.Estate + " matches the file, and all checks passed"
	}
	return s.Estate + " has no problem in what was checked; " + strings.Join(caveats, "; ")
}

// Commands are the command itself and those that it rehearsed.
func (p page) Commands() []*command { return append([]*command{p.Own}, p.Rehearsed...) }

type titledPlan struct {
	ui.PlanDocument
	Title string
}

func (p page) Plans() (out []titledPlan) {
	for _, c := range p.Commands() {
		for _, d := range c.Plans {
			out = append(out, titledPlan{d, c.Name})
			if d.Upgrade != nil {
				out = append(out, titledPlan{*d.Upgrade, "upgrade"})
			}
		}
	}
	return out
}

// Changes counts as the headline does, so that the page has one total.
func (p titledPlan) Changes() int {
	return cmp.Or(p.Summary.Create+p.Summary.Update+p.Summary.Delete, len(p.ExtraChanges))
}

// item sums up the lines of a bill that are alike.
type item struct {
	Kind, What, Was, Source, NotPriced string
	Count                              int
	Month, Change                      price.Amount
}

// Items are the lines of the bill, the most expensive first.
func (p page) Items() (out []item) {
	at := map[item]int{}
	for _, l := range p.Price.Lines {
		key := item{Kind: string(l.Kind), What: l.What, Was: l.Was, Source: l.Source, NotPriced: l.NotPriced}
		if l.Stray && l.Have != nil {
			key.What, l.Want = l.What+" (not in the file)", *l.Have
		}
		if _, seen := at[key]; !seen {
			at[key], out = len(out), append(out, key)
		}
		it := &out[at[key]]
		it.Count++
		it.Month += l.Want.Month
		if l.Have != nil {
			it.Change += l.Want.Month - l.Have.Month
		}
	}
	slices.SortStableFunc(out, func(a, b item) int { return cmp.Compare(b.Month, a.Month) })
	return out
}

// Voters are the nodes that were asked for the quorum.
func (p page) Voters() []string {
	all := map[string]string{}
	for _, q := range p.Quorum {
		maps.Copy(all, q.Nodes)
	}
	return slices.Sorted(maps.Keys(all))
}

// QuorumChanges joins the periods that say the same.
func (p page) QuorumChanges() (out []period) {
	for _, q := range p.Quorum {
		if last := len(out) - 1; last >= 0 && out[last].says(q.Reading) {
			out[last].To = q.To
			out[last].Readings += q.Readings
		} else {
			out = append(out, q)
		}
	}
	return out
}

// Readings counts those with a state.
func (p page) Readings(state quorum.State) (n int) {
	for _, q := range p.Quorum {
		if q.State == state {
			n += q.Readings
		}
	}
	return n
}

// Troubles are the faults of a rehearsal, the steps that failed and the problems that status found.
func (p page) Troubles() []Fault {
	out := slices.Clone(p.Faults)
	for _, c := range p.Commands() {
		for _, s := range c.Steps {
			if s.State == picture.Failed {
				out = append(out, Fault{s.To, s.Name + " failed: " + s.Note, p.after(c, s)})
			}
		}
		if len(c.Problems) > 0 {
			found := "status found " + words.Count(len(c.Problems), "problem")
			for _, p := range c.Problems {
				found += "\n" + p.Text()
			}
			out = append(out, Fault{c.To, found, "status only reports"})
		}
		if c.Error != nil && c != p.Own && !c.Broke() {
			e := c.Error.Errors[0]
			out = append(out, Fault{c.To, e.What + "\n" + e.Why, fmt.Sprintf("%s stopped with exit code %d\n%s", c.Verb, c.Error.Code, e.Do)})
		}
	}
	slices.SortStableFunc(out, func(a, b Fault) int { return a.At.Compare(b.At) })
	return out
}

// Broke says whether a step failed.
func (c *command) Broke() bool {
	return slices.ContainsFunc(c.Steps, func(s *span) bool { return s.State == picture.Failed })
}

// after says what became of a step that failed.
func (p page) after(c *command, failed *span) string {
	text := c.Verb + " stopped and skipped " + words.Count(c.Skipped, "step")
	for _, later := range p.Rehearsed {
		if slices.ContainsFunc(later.Steps, func(s *span) bool { return s.Name == failed.Name && s.State == picture.Done && s.From.After(failed.To) }) {
			return text + "; a later " + later.Verb + " finished this step"
		}
	}
	return text
}
