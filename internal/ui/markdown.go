package ui

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/words"
	"bastide/internal/plan"
	"bastide/internal/plan/price"
)

// markdown prints a plan as a comment for a pull request. Text from the file, from Scaleway or from
// the cluster appears only in code blocks, where it cannot link, mention or command.
type markdown struct{ *text }

// GitHub takes 65,536 characters. The steps, the obstacles and up to three other blocks get so many bytes; the
// rest is for headings, and for a line that a workflow adds.
const (
	roomForSteps     = 50_000
	roomForBlock     = 3_500
	roomForObstacles = 1_000
	longestLine      = 800 // in characters
)

var notInNames = regexp.MustCompile(`[^a-z0-9-]`)

// commentPart is the plan of one command within a comment.
type commentPart struct {
	title, command string
	room           int // for its steps
}

func (m *markdown) Plan(p plan.Plan, bill *price.Bill) {
	upgrade := ""
	if p.Upgrade != nil {
		upgrade = m.part(commentPart{"Upgrade", "upgrade", roomForSteps / 4}, *p.Upgrade, nil)
	}
	m.write(m.part(commentPart{"Plan", "up", roomForSteps - len(upgrade)}, p, bill) + upgrade)
}

func (m *markdown) part(part commentPart, p plan.Plan, bill *price.Bill) string {
	d := planDocument(p, bill)
	var b strings.Builder
	summary := total(p).String()
	switch {
	case !p.Empty():
	case p.NeedsConsent():
		summary = onlyExtras(p)
	case p.Partial():
		summary = noVisibleChange
	case len(p.Extras) > 0:
		summary = onlyBookkeeping
	default:
		summary = "nothing to do"
	}
	if p.Upgrade != nil {
		summary += " before the upgrade below"
	}
	obstacles := obstaclesOf(p)
	if len(obstacles) > 0 { // nothing to approve
		d.ID, summary = "", "**cannot be applied** ("+summary+")"
	}
	fmt.Fprintf(&b, "<!-- bastide %s %s -->\n### %s for `%s`: %s\n\n", strings.ToLower(part.title), d.ID, part.title,
		cut(notInNames.ReplaceAllString(p.Estate, "?"), 64), summary+m.simulatedMark())
	b.WriteString(fenced(m.lines("-", obstacles...), roomForObstacles))
	if p.Partial() {
		b.WriteString("**`" + part.command + "` may do more, so this plan has no ID:**\n\n" +
			fenced(m.lines("!", NotComparedNote(d.NotCompared)), roomForObstacles))
	}
	rows := d.rows(brief)
	if m.o.Verbose {
		rows = d.Rows()
	}
	if bill != nil {
		b.WriteString("**Price:** " + bill.Summary() + "\n\n")
	}
	if len(d.Losing) > 0 {
		fmt.Fprintf(&b, "**All data on the disks of %s is lost for good:**\n\n%s", words.Count(len(d.Losing), "node"),
			fenced(m.lines("-", d.Losing...), roomForBlock))
	}
	outages := m.outages(p)
	b.WriteString(outages)
	warnings := m.liveWarnings(p)
	b.WriteString(warnings)
	if names := deletedRecords(p); len(names) > 0 {
		b.WriteString("**This plan deletes DNS records:**\n\n" + fenced(m.lines("-", names...), roomForObstacles))
	}
	if len(d.ToRestart) > 0 {
		b.WriteString("**Restart required:**\n\n" + fenced(m.lines("!", d.ToRestart...), roomForObstacles))
	}
	if len(d.Grants) > 0 {
		b.WriteString("**This plan grants:**\n\n" + fenced(m.lines("+", d.Grants...), roomForObstacles))
	}
	extras := fenced(m.lines("!", d.ExtraChanges...), roomForBlock)
	if extras != "" {
		b.WriteString("**Changes that are not steps:**\n\n" + extras)
	}
	if !p.Empty() {
		b.WriteString("| changes | operation | disruption |\n|--:|---|---|\n")
		for _, t := range tallies(p) {
			fmt.Fprintf(&b, "| %d | %s | %s |\n", t.Steps, t.Op, t.Disruption)
		}
		b.WriteString("\n<details><summary>The steps of these changes, the most serious first</summary>\n\n" +
			m.steps(rows, part.room-len(extras)-len(outages)-len(warnings)) + "</details>\n\n")
	}
	b.WriteString(fenced(m.lines("#", slices.Concat(d.Remarks(), p.Warnings)...), roomForBlock))
	if d.ID != "" && p.NeedsConsent() {
		fmt.Fprintf(&b, "ID of this plan, for `%s --approved`: `%s`\n\n", part.command, d.ID)
	}
	return b.String()
}

// outages returns paragraphs with the effects of a plan that its table does not show.
func (m *markdown) outages(p plan.Plan) (text string) {
	all := stakesOf(p)
	for _, heading := range [][2]string{{stops, "This plan stops:"}, {runs, "This plan runs:"},
		{changes, "This plan changes:"}, {unknown, "bastide does not know:"}, {loses, "This plan loses:"}} {
		if parts := all.under(heading[0]); len(parts) > 0 {
			text += "**" + heading[1] + "**\n\n" + fenced(m.lines("-", parts...), roomForObstacles)
		}
	}
	return text
}

// liveWarnings returns a paragraph with the warnings from the cluster, if there are any.
func (m *markdown) liveWarnings(p plan.Plan) string {
	if len(p.LiveWarnings) == 0 {
		return ""
	}
	return "**Warnings:**\n\n" + fenced(m.lines("!", p.LiveWarnings...), roomForBlock)
}

// obstaclesOf names what makes plan fail, and up refuse on any machine.
func obstaclesOf(p plan.Plan) (out []string) {
	for _, problem := range p.Problems {
		if problem.Blocks && !problem.Local {
			out = append(out, problem.What)
		}
	}
	if p.Refusal != "" && len(out) == 0 {
		out = append(out, p.Refusal)
	}
	for _, a := range p.Having(plan.Refuse) {
		out = append(out, a.Step.ID+" is refused")
	}
	if n := len(p.Having(plan.Unknown)); n > 0 {
		out = append(out, words.Count(n, "step")+" could not be read")
	}
	return out
}

// Error also goes into the comment, so that nobody takes a failed plan for a good one.
func (m *markdown) Error(err error, resume string) {
	m.text.Error(err, resume)
	failures, code := explain(err)
	var lines []string
	for _, f := range failures {
		lines = append(append(lines, m.lines("-", f.What)...), m.lines(" ", f.Why, f.Do)...)
	}
	m.write(fmt.Sprintf("### The plan failed with exit code %d\n\n%s", code, fenced(lines, roomForBlock)))
}

// write prints text as it is. lines has masked it before it was measured.
func (m *markdown) write(s string) { _ = m.Reveal("", "", s) } // the stream remembers errors

// signs colour the lines of a diff.
var signs = map[plan.Op]string{plan.Create: "+", plan.Update: "!", plan.Wait: "#", plan.Delete: "-", plan.Refuse: "-", plan.Unknown: "-"}

// steps has as much detail as fits. Details go before steps do, from the least serious step upwards.
func (m *markdown) steps(rows []Row, whole int) string {
	heads, full := make([][]string, len(rows)), make([][]string, len(rows))
	room := whole
	for i, r := range rows {
		heads[i] = m.lines(signs[r.Op], fmt.Sprintf("%s %s/%s", r.Op, r.Kind, r.Name))
		head := fmt.Sprintf("%s %s/%s (%s): %s", r.Op, r.Kind, r.Name, r.Disruption, r.Reason)
		full[i] = append(m.lines(signs[r.Op], strings.TrimSuffix(head, ": ")), m.lines(" ", r.Details...)...)
		room -= size(heads[i])
	}
	room = max(room, whole/16) // the most serious steps keep their reasons in any case
	var lines []string
	bare := 0
	for i := range rows {
		if more := size(full[i]) - size(heads[i]); more <= room {
			lines, room = append(lines, full[i]...), room-more
		} else {
			lines, bare = append(lines, heads[i]...), bare+1
		}
	}
	text := fenced(lines, whole)
	if bare > 0 {
		text += fmt.Sprintf("A comment has no room for the details of %s. `plan --report FILE` shows all.\n\n",
			words.Count(bare, "step"))
	}
	return text
}

// lines prepares texts for a code block. No line can end the block or be a quick action of GitLab,
// because each starts with a sign or with four spaces.
func (m *markdown) lines(sign string, texts ...string) (out []string) {
	if sign == " " {
		sign = "   "
	}
	for _, text := range texts {
		for line := range strings.Lines(Visible(m.o.Redactor.String(advice.Fill(text, m.environment)))) {
			out = append(out, sign+" "+cut(strings.TrimSuffix(line, "\n"), longestLine)+"\n")
		}
	}
	return out
}

func size(lines []string) int { return len(strings.Join(lines, "")) }

// fenced is a code block with the lines that fit into some bytes.
func fenced(lines []string, room int) string {
	if len(lines) == 0 {
		return ""
	}
	rest := ""
	for i, line := range lines {
		if room -= len(line); room < 0 {
			lines, rest = lines[:i], "# no room for "+words.Count(len(lines)-i, "more line")+"\n"
			break
		}
	}
	return "```diff\n" + strings.Join(lines, "") + rest + "```\n\n"
}
