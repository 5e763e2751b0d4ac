package talos

import (
	"fmt"
	"slices"
	"strings"
)

// Names of the checks that tell versions.
const (
	talosCheck      = "Talos version"
	schematicCheck  = "running schematic"
	kubernetesCheck = "Kubernetes version"
)

// topicOfCheck gives those checks their topic.
var topicOfCheck = map[string]Topic{
	talosCheck:      TalosVersion,
	schematicCheck:  Schematic,
	kubernetesCheck: KubernetesVersion,
}

// Reached names the versions that the nodes were seen with.
func Reached(checks []Check) string {
	seen := func(topic Topic) string {
		var versions []string
		for _, c := range checks {
			if c.About == topic && !c.Unread && c.Have != "" {
				versions = append(versions, c.Have)
			}
		}
		if len(versions) == 0 {
			return "of an unknown version"
		}
		return strings.Join(slices.Compact(slices.Sorted(slices.Values(versions))), "/")
	}
	return "Talos " + seen(TalosVersion) + " and Kubernetes " + seen(KubernetesVersion)
}

// Behind says, for each node that a run has left as it was, how it differs from the file. The image of a node counts
// only for an upgrade.
func (c *Cluster) Behind(checks []Check, upgrade bool) (lines []string) {
	for _, n := range c.nodes {
		var keeps []string
		for _, k := range checks {
			image := k.About == TalosVersion || k.About == Schematic
			switch {
			case k.Node != n.Name || k.OK || !k.Pending || (image && !upgrade):
			case k.About == TalosVersion || k.About == KubernetesVersion:
				keeps = append(keeps, k.Name+" ("+k.Have+")")
			default:
				keeps = append(keeps, k.Name)
			}
		}
		if len(keeps) == 0 {
			continue
		}
		line := fmt.Sprintf("%s differs from the file in: %s", n.Name, strings.Join(keeps, ", "))
		if n.Frozen {
			line += "; it is frozen"
		}
		lines = append(lines, line)
	}
	return append(lines, c.Dead.lines()...)
}
