package compat

import (
	"maps"
	"slices"
	"strings"
	"testing"
)

const joinToken = "Talos shows its readers the join token, which leads to all Secrets, and the manual promised that a reader gets none"

// corrected are the lines of a release that were wrong results, each with the reason. To correct one is no break.
var corrected = map[string]string{
	"file people[].talos: default true": joinToken,
	`file.people[0].talos: "true"`:      joinToken,
	`file.people[1].talos: "true"`:      joinToken,
	`file.people[3].talos: "true"`:      joinToken,

	"talosconfig: sha256 ecd9292e3d415a3eb50629c65a0c3dc57288d80ffa1d40961294fd202f3e1303": "bob has talos: false, " +
		"so Talos refused each call with this talosconfig; he is now told why he gets none",
}

// lostIn lists the lines of a release that today's code lacks, except the corrected ones. Those must not come back.
func (o offers) lostIn(t *testing.T, today offers) []string {
	t.Helper()
	for line, why := range corrected {
		if o[line] && today[line] {
			t.Errorf("a corrected wrong result is back: %s\n%s", line, why)
		}
	}
	return slices.DeleteFunc(o.without(today), func(line string) bool {
		return corrected[line] != "" || today.describes(line) || today.inherits(line)
	})
}

// describes reports whether a line only says that a JSON field is present, and the offers list that field's own fields.
func (o offers) describes(line string) bool {
	field, untyped := strings.CutSuffix(line, ": present")
	return untyped && slices.ContainsFunc(slices.Collect(maps.Keys(o)), func(offer string) bool { return strings.HasPrefix(offer, field+".") })
}

// inherits reports whether a line names a cause of maintain that status has now. maintain reports all causes of status.
func (o offers) inherits(line string) bool {
	cause, ofMaintain := strings.CutPrefix(line, "cause of maintain: ")
	return ofMaintain && o["cause of status: "+cause]
}
