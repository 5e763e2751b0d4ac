package rehearsal

import (
	"strings"

	"bastide/internal/outcome"
)

// withoutDebugLines passes the lines of --debug to Debug, and returns the other messages of a command.
func (p *Play) withoutDebugLines(messages string) string {
	var rest strings.Builder
	for line := range strings.Lines(messages) {
		if call, is := strings.CutPrefix(line, outcome.Prefix+outcome.DebugLabel); is && p.Debug != nil {
			p.Debug(strings.TrimSpace(call))
		} else {
			rest.WriteString(line)
		}
	}
	return rest.String()
}
