package cli

import (
	"io"
	"strings"
	"testing"

	"bastide/internal/command/backup/remains"
	"bastide/internal/ui"
)

func TestRemainsArePrintedWithTheirNotes(t *testing.T) {
	for want, volumes := range map[string][]remains.Holder{
		"no restore point, off-site copy or volume of staging has volume data of acme\nnote\n": nil,

		"KIND   ID  STATE     HAS ITS DATA  WHAT\npoint  p   complete  maybe         a snapshot\nnote\n": {
			{Kind: remains.Point, ID: "p", State: "whole", What: "a snapshot"}},
	} {
		var text strings.Builder
		r := remains.Report{Estate: "staging", Namespace: "acme", Volumes: volumes, Notes: []string{"note"}}
		ui.New(ui.Options{Out: &text, Err: io.Discard}).Tables("", r, remainsTables(r)...)
		if text.String() != want {
			t.Errorf("got %q, want %q", text.String(), want)
		}
	}
}
