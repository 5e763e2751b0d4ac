package cli

import (
	"strings"
	"testing"

	"bastide/internal/command/probe"
)

func TestProbeEndsWithWhatTheFileReliesOn(t *testing.T) {
	r := &probe.Report{Clean: true, Results: []probe.Result{
		{Name: "mail", Answer: probe.Wrong},
		{Name: "dns-comments", Answer: probe.Holds, Needed: true},
		{Name: "backup-acl", Answer: probe.Unknown},
	}, NotRun: []probe.Offer{{Set: probe.Instance, Needed: []string{"snapshot-alone"}}}}
	text := probeText(r, false)
	if !strings.HasSuffix(text, "for your estate has passed.\n") || strings.Contains(text, "\n- ") {
		t.Errorf("with nothing to do:\n%s", text)
	}

	r.NotRun[0].Needed = []string{"image-import", "snapshot-alone"}
	r.Results = append(r.Results,
		probe.Result{Name: "bastion-ranges", Answer: probe.Wrong, Needed: true, Blocks: true, Belief: "b", Seen: "s", Meaning: "m"},
		probe.Result{Name: "backup-upload", Answer: probe.Unknown, Needed: true, Seen: "no key"},
		probe.Result{Name: "pod-key", Answer: probe.Unknown, Needed: true, Seen: "no key"})
	const want = `
This file relies on 1 assumption that only a paid run can test: image-import.

This file relies on 2 assumptions that could not be tested:

- backup-upload, pod-key: no key

This file relies on 1 wrong assumption:

- bastion-ranges: wrong
  - assumption: b
  - seen: s
  - for this file: m
  - Scaleway documents it in the guide to the SSH bastion
`
	for _, verbose := range []bool{false, true} {
		if text := probeText(r, verbose); !strings.HasSuffix(text, want) || strings.Contains(text, "- mail: wrong") != verbose {
			t.Errorf("verbose is %t:\n%s", verbose, text)
		}
	}
}
