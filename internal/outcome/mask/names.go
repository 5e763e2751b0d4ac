package mask

import (
	"slices"
	"strings"
)

// Exempt adds names that From leaves whole, even if a hidden value is the same or a part of one. Join does not
// take them over.
func (s *Secrets) Exempt(names ...string) {
	if s.names == nil {
		s.names = map[string]bool{}
	}
	for _, name := range names {
		if name != "" {
			s.names[name] = true
		}
	}
}

// replace works as a strings.Replacer, but leaves a text that lies within a name.
func (s Secrets) replace(message string, pairs []string) string {
	if len(s.names) == 0 {
		return strings.NewReplacer(pairs...).Replace(message)
	}
	var out strings.Builder
	nameEnds := 0
	for at := 0; at < len(message); {
		rest := message[at:]
		for name := range s.names {
			if strings.HasPrefix(rest, name) {
				nameEnds = max(nameEnds, at+len(name))
			}
		}
		from, to := rest[:1], rest[:1]
		for pair := range slices.Chunk(pairs, 2) {
			if at+len(pair[0]) > nameEnds && strings.HasPrefix(rest, pair[0]) {
				from, to = pair[0], pair[1]
				break
			}
		}
		out.WriteString(to)
		at += len(from)
	}
	return out.String()
}
