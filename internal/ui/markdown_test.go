package ui

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"

	"bastide/internal/outcome"
	"bastide/internal/plan"
	"bastide/internal/plan/blueprint"
)

// comment is that of a failed plan that has a text wherever others can write. Its last step deletes a node.
func comment(steps int, text string) string {
	p := plan.Plan{Estate: "staging", Notes: []string{text}, Pending: []string{text}, Strays: []plan.Stray{{Name: text, Why: text}}}
	p.LiveWarnings = []string{text}
	for i := range steps {
		p.Actions = append(p.Actions, plan.Action{Step: blueprint.Step{Kind: blueprint.KindVolume, Name: fmt.Sprint("staging-web-", i)}, Op: plan.Update,
			Disruption: plan.None, Reason: text, Changes: []plan.Change{{Attribute: "size", Have: text}}, Detail: plan.Notes(text)})
	}
	gone := blueprint.RemovedNode{Parts: []blueprint.RemovedPart{{Kind: blueprint.KindVolume}}}
	p.Actions = append(p.Actions, plan.Action{Step: blueprint.Step{Kind: gone.Kind(), Name: "last", Node: text, Spec: gone}, Op: plan.Delete, Disruption: plan.Drain})
	var s streams
	printer := New(Options{Out: &s.out, Err: &s.err, Markdown: true, Redactor: Redact([]string{"password"})})
	printer.Plan(p, nil)
	printer.Error(outcome.Refuse(text, text, text), "")
	return s.out.String()
}

func TestACommentFits(t *testing.T) {
	for steps, text := range map[int]string{
		1200: "the size differs", // 200 nodes
		2000: "the size differs",
		20:   strings.Repeat("password\x00é\n", 1000), // it grows when it is masked
		2:    strings.Repeat("😀", 70_000),
	} {
		got := comment(steps, text)
		if len(got) > 64_000 || !utf8.ValidString(got) || strings.Contains(got, "password") {
			t.Errorf("%d steps: %d bytes, or a secret, or half a character", steps, len(got))
		}
		for _, want := range []string{"- delete removed-node/last (drain)", "lost for good", fmt.Sprintf("| %d | update |", steps), "no room for", "exit code 3"} {
			if !strings.Contains(got, want) {
				t.Errorf("%d steps: the comment lacks %q", steps, want)
			}
		}
		if named := strings.Count(got, "! update volume/"); steps <= 1200 && named != steps {
			t.Errorf("it names %d of %d steps", named, steps)
		}
	}
}

func FuzzTextStaysInCodeBlocks(f *testing.F) {
	for _, text := range []string{"```", "a\n```\n@all", "a\r```\r# b", "\t```", "</details><img src=x>", "a\n/merge", "\n\n   ````\n[a](b)"} {
		f.Add(text)
	}
	// outside are the beginnings of the lines that CommonMark does not read as code.
	outside := func(text string) (lines []string) {
		code := false
		for _, line := range strings.FieldsFunc(text, func(r rune) bool { return r == '\n' || r == '\r' }) {
			if bare := strings.TrimLeft(line, " "); strings.HasPrefix(bare, "```") && len(line)-len(bare) < 4 {
				code = !code
			} else if !code || line[0] == '/' {
				lines = append(lines, line[:min(len(line), 17)]) // without the ID
			}
		}
		return lines
	}
	f.Fuzz(func(t *testing.T, text string) {
		if got := comment(1, cut(text, 500)); !slices.Equal(outside(got), outside(comment(1, "harmless"))) {
			t.Errorf("the text got out:\n%s", got)
		}
	})
}

func TestTheSummaryNamesWhatARebootStops(t *testing.T) {
	outage := plan.Join(plan.Outage("pods of", []string{"web/site"}), plan.Outage("requests to", []string{"app.example.org"}))
	reboot := plan.Action{Step: blueprint.Step{Kind: blueprint.KindServer, Name: "web-1", Node: "web-1"}, Op: plan.Update,
		Disruption: plan.Reboot, Losses: outage.Losses}

	for markdown, want := range map[bool]string{false: "pods of web/site; requests to app.example.org", true: "- requests to app.example.org"} {
		var s streams
		New(Options{Out: &s.out, Err: &s.err, Markdown: markdown}).Plan(plan.Plan{Estate: "staging", Actions: []plan.Action{reboot}}, nil)

		unfolded, _, _ := strings.Cut(s.out.String(), "<details>")
		if _, stopped, _ := strings.Cut(unfolded, "stops:"); !strings.Contains(stopped, want) || strings.Contains(unfolded, "loses:") {
			t.Errorf("want %q among what stops:\n%s", want, unfolded)
		}
	}
}
