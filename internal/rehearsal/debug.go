package rehearsal

import "strings"

// withoutDebugLines passes the lines of --debug to Debug, and returns the other messages of a command.
func (p *Play) withoutDebugLines(messages string) string {
	var rest strings.Builder
	for line := range strings.Lines(messages) {
		if call, is := strings.CutPrefix(line, "bastide: debug: "); is && p.Debug != nil {
			p.Debug(strings.TrimSpace(call))
		} else {
			rest.WriteString(line)
		}
	}
	return rest.String()
}
