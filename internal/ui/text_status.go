package ui

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/outcome/words"
)

// What status prints without --verbose.
const (
	screenLines  = 24 // rows and notes give way to the problems beyond that
	mostPerCause = 3
)

func (t *text) Status(s Status) {
	word := t.paint.green("healthy")
	if problem.OnlyFailedReadings(s.Causes) {
		word = t.paint.yellow("not fully checked")
	} else if !s.Healthy {
		word = t.paint.red("not healthy")
	}
	head := t.paint.bold(s.Estate+": ") + word + t.simulatedMark() + "\n" + t.problems(s)
	if s.Verbose {
		t.result(paragraphs(head, t.allRows(s), t.factLines(upkeepFacts(s)), t.factLines(uncomparedFacts(s)),
			t.pending(s.Pending), t.deletedVolumes(s)))
		return
	}
	var unwell []NodeItem
	for _, n := range s.Nodes {
		if !n.OK && (n.Kube != "unknown" || n.Note != "") { // the others only share the API's trouble
			unwell = append(unwell, n)
		}
	}
	summary := t.factLines(facts(s))
	out := paragraphs(head, t.nodeTable(unwell, false)+summary, t.pending(s.Pending))
	if s.Healthy || t.lines(out) <= screenLines {
		t.result(paragraphs(out, t.deletedVolumes(s)))
		return
	}
	out = paragraphs(head, summary, t.pending(s.Pending))
	if t.lines(out) > screenLines && len(s.Pending) > 0 {
		out = paragraphs(head,
			summary+"action required: "+words.Count(len(s.Pending), "item")+"; see --verbose\n")
	}
	t.result(paragraphs(out, t.deletedVolumes(s)))
}

// paragraphs puts one empty line between texts.
func paragraphs(texts ...string) string {
	var parts []string
	for _, text := range texts {
		if text != "" {
			parts = append(parts, strings.TrimRight(text, "\n")+"\n")
		}
	}
	return strings.Join(parts, "\n")
}

var colourCode = regexp.MustCompile("\x1b\\[[0-9]+m")

// lines counts the lines that a text takes on the terminal.
func (t *text) lines(text string) (n int) {
	for line := range strings.Lines(colourCode.ReplaceAllString(advice.Fill(text, t.environment), "")) {
		n += 1 + max(utf8.RuneCountInString(line)-2, 0)/t.o.Width
	}
	return n
}

// adviceLines gives an alternative its own line, so that nobody takes it for a second step.
func adviceLines(a advice.Advice) string {
	first, alternative := a.Choices()
	if alternative == "" {
		return "  do: " + first + "\n"
	}
	return "  do: " + first + "\n  or: " + alternative + "\n"
}

// problems prints each with its advice. Advice that the next one shares is printed after that.
func (t *text) problems(s Status) string {
	var shown []problem.Problem
	count := map[problem.Cause]int{}
	for _, p := range s.Causes {
		count[p.Cause]++
		if s.Verbose || count[p.Cause] <= mostPerCause || p.Impact != "" {
			shown = append(shown, p)
		}
	}
	var b strings.Builder
	for i, p := range shown {
		b.WriteString(t.paint.red("problem: ") + p.Text() + "\n")
		shared := i+1 < len(shown) && shown[i+1].Advice.Text == p.Advice.Text
		if !p.Advice.IsZero() && (s.Verbose || !shared) {
			b.WriteString(adviceLines(p.Advice))
		}
		for _, c := range p.Consequences {
			if s.Verbose {
				b.WriteString("  consequence: " + c.Text + "\n")
			}
		}
	}
	var folded []string
	if n := len(s.Causes) - len(shown); n > 0 {
		folded = append(folded, words.Count(n, "more problem")+" like these")
	}
	consequences := 0
	for _, p := range s.Causes {
		consequences += len(p.Consequences)
	}
	if consequences > 0 && !s.Verbose {
		folded = append(folded, words.Count(consequences, "consequence"))
	}
	if len(folded) > 0 {
		b.WriteString("  " + t.paint.faint("--verbose lists "+strings.Join(folded, " and ")) + "\n")
	}
	return b.String()
}

// Count says how many nodes are ready.
func (k Kubernetes) Count() string {
	return fmt.Sprintf("%d of %s ready", k.Ready, words.Count(k.Nodes, "node"))
}

// nodeTable has all columns if it is wide, and otherwise fits a terminal.
func (t *text) nodeTable(nodes []NodeItem, wide bool) string {
	if len(nodes) == 0 {
		return ""
	}
	rows := [][]string{{"", "NODE", "SERVER", "STAGE", "KUBERNETES"}}
	if wide {
		rows[0] = []string{"", "NODE", "ROLE", "ADDRESS", "SERVER", "STAGE", "TALOS", "KUBERNETES", "KUBELET", "NOTE"}
	}
	for _, n := range nodes {
		row := []string{t.tick(n.OK), n.Name, n.Power, n.Stage, n.Kube}
		if wide {
			row = []string{t.tick(n.OK), n.Name, n.Role, n.Address, n.Power, n.Stage, n.Talos, n.Kube, n.Kubelet, n.Note}
		}
		rows = append(rows, row)
	}
	return t.tint(columns(rows, "  "), func(i int) bool { return i == 0 || nodes[i-1].OK })
}

// allRows is everything that was read, healthy or not.
func (t *text) allRows(s Status) string {
	var b strings.Builder
	section := func(title string, rows [][]string, ok func(int) bool) {
		if len(rows) > 0 {
			b.WriteString(t.paint.bold(title) + "\n" + t.tint(columns(rows, "  "), ok) + "\n")
		}
	}
	if len(s.Nodes) > 0 {
		b.WriteString(t.paint.bold("nodes") + "\n" + t.allNodes(s.Nodes) + "\n")
	}
	t.etcd(&b, s.Etcd)
	if k := s.Backup; k != nil {
		mark := t.tick(!k.Late)
		if k.Newest == nil && !k.Late { // none is due yet, or none could be read
			mark = "-"
		}
		section("etcd snapshots", [][]string{{mark, k.Text}}, func(int) bool { return !k.Late })
	}
	if k := s.Kubernetes; k != nil {
		line := join(k.Endpoint+" does not answer", k.Note)
		if k.Reachable {
			line = join(k.Endpoint+" answers", k.Version, k.Count(), k.Note)
		}
		ok := k.Reachable && k.Ready == k.Nodes
		section("kubernetes", [][]string{{t.tick(ok), line}}, func(int) bool { return ok })
	}
	var addOns, expiries, cloud [][]string
	for _, a := range s.AddOns {
		addOns = append(addOns, []string{t.tick(a.OK), a.Name, a.Owner, a.State})
	}
	section("add-ons", addOns, func(i int) bool { return s.AddOns[i].OK })
	for _, e := range s.Expiries {
		expiries = append(expiries, []string{t.tick(e.OK), e.At.Format(time.DateOnly), e.What})
	}
	section("expires", expiries, func(i int) bool { return s.Expiries[i].OK })
	for _, c := range s.Cloud {
		cloud = append(cloud, []string{t.tick(c.OK), c.Kind, c.Name, c.State, c.Note})
	}
	section("cloud", cloud, func(i int) bool { return s.Cloud[i].OK })
	return b.String()
}

func (t *text) etcd(b *strings.Builder, e *Etcd) {
	if e == nil {
		return
	}
	b.WriteString(t.paint.bold("etcd") + "\n")
	var rows [][]string
	for _, m := range e.Members {
		role := m.Role
		if m.Leader {
			role += ", leader"
		}
		size := ""
		if m.Size > 0 {
			size = fmt.Sprintf("%.1f MB", float64(m.Size)/1e6)
		}
		rows = append(rows, []string{t.tick(m.Healthy), m.Name, m.ID, role, size, m.Note})
	}
	b.WriteString(t.tint(columns(rows, "  "), func(i int) bool { return e.Members[i].Healthy }))
	for _, a := range e.Alarms {
		b.WriteString("  " + t.paint.red("alarm: ") + a + "\n")
	}
	for _, line := range strings.Split(strings.TrimRight(e.Picture, "\n"), "\n") {
		if line != "" {
			b.WriteString("    " + line + "\n")
		}
	}
	b.WriteString("\n")
}

func (t *text) Timeline(l Timeline) {
	l.Bars = slices.DeleteFunc(slices.Clone(l.Bars), func(b Bar) bool { return b.Step && !b.Failed && !t.o.Verbose })
	var b strings.Builder
	if l.Title != "" {
		b.WriteString(t.paint.bold(l.Title) + "\n")
	}
	var end time.Duration
	label := 0
	for _, bar := range l.Bars {
		end = max(end, bar.To)
		label = max(label, len([]rune(bar.Label)))
	}
	label = min(label, t.o.Width/3)
	room := max(t.o.Width-label-2-2-9, 10) // indent, gaps, duration
	full, failed := "█", "▒"
	if t.o.ASCII {
		full, failed = "#", "x"
	}
	for _, bar := range l.Bars {
		glyph, shade := full, t.paint.green
		if bar.Failed {
			glyph, shade = failed, t.paint.red
		}
		from, to := scale(bar.From, end, room), scale(bar.To, end, room)
		to = max(to, from+1) // show even the shortest bar
		if to > room {
			from, to = room-1, room
		}
		drawn := strings.Repeat(" ", from) + shade(strings.Repeat(glyph, to-from)) + strings.Repeat(" ", room-to)
		name := cut(bar.Label, label)
		line := fmt.Sprintf("  %s%s %s %7s", name, strings.Repeat(" ", label-len([]rune(name))), drawn, short(bar.To-bar.From))
		if bar.Note != "" {
			line += "  " + bar.Note
		}
		b.WriteString(line + "\n")
	}
	fmt.Fprintf(&b, "  total %s\n", short(end))
	t.result(b.String())
}

// scale converts a time to a column.
func scale(at, end time.Duration, room int) int {
	if end <= 0 {
		return 0
	}
	return int(int64(at) * int64(room) / int64(end))
}
