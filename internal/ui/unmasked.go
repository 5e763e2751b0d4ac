package ui

import (
	"fmt"
	"strings"

	"bastide/internal/plan"
)

// Unmasked returns the changed values of a plan, including secrets, as a text for Printer.Reveal. Steps with the same
// changes share a paragraph.
func Unmasked(p plan.Plan) (string, error) {
	var paragraphs []string
	steps := map[string][]string{}
	for _, step := range p.Masked {
		lines, err := step.Unmask()
		if err != nil {
			return "", fmt.Errorf("show the secrets of %s: %w", step.ID, err)
		}
		if len(lines) == 0 {
			continue
		}

		paragraph := strings.Join(lines, "\n  ")
		if steps[paragraph] == nil {
			paragraphs = append(paragraphs, paragraph)
		}
		steps[paragraph] = append(steps[paragraph], step.ID)
	}

	var b strings.Builder
	for _, paragraph := range paragraphs {
		fmt.Fprintf(&b, "\nunmasked changes of %s\n  %s\n", strings.Join(steps[paragraph], ", "), paragraph)
	}
	return escapeControls(b.String(), false), nil
}
