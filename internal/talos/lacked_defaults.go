package talos

import (
	"maps"
	"slices"
	"strings"

	"bastide/internal/outcome/advice"
)

// lackedDefaults names the nodes that were created without a setting which new nodes get by default.
func lackedDefaults(c *Cluster, seen Seen) (lines []string) {
	nodes := map[string][]string{}
	for _, s := range seen.sights {
		if len(s.holding.Active) == 0 {
			continue
		}
		rendered, _ := c.renderer.Last(s.node.Name)
		for _, field := range rendered.LackedDefaults(s.holding.Active) {
			nodes[field] = append(nodes[field], s.node.Name)
		}
	}

	for _, field := range slices.Sorted(maps.Keys(nodes)) {
		section, key, _ := strings.Cut(field, ".")
		lines = append(lines, advice.Sayf("new nodes get %s, but these lack it: %s; to give it to them, write `%s: true` "+
			"under %s and run `%s`", field, strings.Join(nodes[field], ", "), key, section, advice.Up()).Text)
	}
	return lines
}
