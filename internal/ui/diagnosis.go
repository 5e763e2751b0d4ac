package ui

import (
	"fmt"
	"strings"
)

type Diagnosis struct {
	Estate   string     `json:"estate"`
	Sentence string     `json:"sentence"`
	Checks   []Examined `json:"checks"`

	NotCompared []string `json:"notCompared,omitempty"` // what a reader's checks leave out
}

// Examined is one check. If Unread says why it failed, the lack of findings means nothing.
type Examined struct {
	Name     string    `json:"name"`
	State    string    `json:"state"` // well, found or unread
	Findings []Finding `json:"findings"`
	Unread   string    `json:"unread,omitempty"`
}

// Finding is one problem and its fix.
type Finding struct {
	What string `json:"what"`
	Why  string `json:"why"`
	Fix  string `json:"fix"`
}

// Diagnosis prints each check on a line, with its findings below it.
func (t *text) Diagnosis(d Diagnosis) {
	var b strings.Builder
	for _, c := range d.Checks {
		switch c.State {
		case "well":
			fmt.Fprintf(&b, "%s %s\n", t.tick(true), c.Name)
		case "unread":
			fmt.Fprintf(&b, "%s\n", t.paint.yellow("? "+c.Name+": not known, "+c.Unread))
		default:
			fmt.Fprintf(&b, "%s\n", t.paint.red(t.tick(false)+" "+c.Name))
		}
		for _, f := range c.Findings {
			fmt.Fprintf(&b, "    %s\n      why: %s\n      fix: %s\n", f.What, f.Why,
				strings.ReplaceAll(strings.TrimSpace(f.Fix), "\n", "\n           "))
		}
	}
	if len(d.NotCompared) > 0 {
		b.WriteString(t.wrap("note: "+NotComparedNote(d.NotCompared), 2) + "\n")
	}
	b.WriteString(t.paint.bold(d.Estate+": ") + d.Sentence + "\n")
	t.result(b.String())
}
