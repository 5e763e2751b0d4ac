package talos

import (
	"fmt"
	"slices"
	"strings"

	"bastide/internal/estate"
	"bastide/internal/outcome/advice"
	"bastide/internal/talos/config"
	"bastide/internal/talos/reach"
)

// UnknownFlag is the flag of upgrade with which a person agrees to a version that bastide does not know.
const UnknownFlag = "allow-unknown-version"

// UpgradeCommand brings the nodes to the file's versions.
func UpgradeCommand(e *estate.Estate) advice.Command {
	if estate.UnknownVersion(e) != "" {
		return advice.Bastide("upgrade", advice.Env, "--allow-unknown-version")
	}
	return advice.Bastide("upgrade", advice.Env)
}

// controlPlaneRuns says whether a control plane node runs a release of the same minor version of Talos. A worker
// proves nothing: it may be a canary that has failed.
func (s Seen) controlPlaneRuns(version string) bool {
	return slices.ContainsFunc(s.sights, func(s sight) bool {
		return s.node.Role == estate.RoleControlPlane && config.Minor(s.runs.talos) == config.Minor(version)
	})
}

// lacksNodes says whether a plan will create or configure a node, which then begins with the file's Talos.
func (s Seen) lacksNodes() bool {
	return slices.ContainsFunc(s.sights, func(s sight) bool {
		return (!s.powered && !s.off) || s.contact.State == reach.Maintenance
	})
}

// unknownDocuments names what nodes hold and bastide cannot read.
func (s Seen) unknownDocuments() []string {
	var nodes, kinds []string
	for _, seen := range s.sights {
		if u := seen.texts.Unknown; len(u.Kinds) > 0 {
			nodes = append(nodes, seen.node.Name)
			kinds = append(kinds, u.Kinds...)
		}
	}
	if len(nodes) == 0 {
		return nil
	}
	slices.Sort(kinds)
	return []string{fmt.Sprintf("bastide does not know %s in the configuration of %s, and leaves it as it is; "+
		"a node that is created, replaced or wiped lacks it until you add it with talosctl",
		strings.Join(slices.Compact(kinds), ", "), some(nodes))}
}

// etcdOf names the etcd of a version of Talos. That of an unknown version differs from all others.
func etcdOf(m estate.TalosMinor) string {
	if m.Assumed {
		return fmt.Sprintf("of Talos 1.%d", m.Minor)
	}
	return m.Etcd
}
