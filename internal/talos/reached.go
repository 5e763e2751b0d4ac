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

// Reached names the versions that the nodes were seen with.
func Reached(checks []Check) string {
	seen := func(name string) string {
		var versions []string
		for _, c := range checks {
			if c.Name == name && strings.HasPrefix(c.Have, "v") {
				versions = append(versions, c.Have)
			}
		}
		if len(versions) == 0 {
			return "of an unknown version"
		}
		return strings.Join(slices.Compact(slices.Sorted(slices.Values(versions))), "/")
	}
	return "Talos " + seen(talosCheck) + " and Kubernetes " + seen(kubernetesCheck)
}

// Behind says, for each node that a run has left as it was, how it differs from the file. The image of a node counts
// only for an upgrade.
func (c *Cluster) Behind(checks []Check, upgrade bool) (lines []string) {
	for _, n := range c.nodes {
		var keeps []string
		for _, k := range checks {
			switch image := k.Name == talosCheck || k.Name == schematicCheck; {
			case k.Node != n.Name || k.OK || !k.Pending || image && !upgrade:
			case k.Name == talosCheck || k.Name == kubernetesCheck:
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
	return lines
}
