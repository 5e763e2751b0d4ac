package estate

import (
	"fmt"
	"slices"
)

// Unknown says that the file's Talos is of a later minor version than this bastide knows.
func (t Talos) Unknown() bool {
	m, _ := MinorOf(t.Version)
	return m.Assumed
}

// Form is the version of Talos for which bastide writes configurations. Talos reads those of earlier versions.
func (t Talos) Form() string {
	if t.Unknown() {
		return newestTalos().Newest
	}
	return t.Version
}

// Unknown says that the file's Kubernetes is of a later minor version than this bastide knows.
func (k Kubernetes) Unknown() bool { return minorOf(k.Version) > minorOf(newestTalos().Latest) }

func (e *Estate) unknownVersionWarnings(warn func(path, what, why, hint string)) {
	const hint = "read its release notes, and try it in another environment first"
	form := fmt.Sprintf("nodes get the configuration of Talos 1.%d and check it themselves", newestTalos().Minor)
	path := about("talos.version", e.Talos.Version)

	switch m, _ := MinorOf(e.Talos.Version); {
	case m.Read:
		warn(path, e.Talos.Version+" has not been tested with this bastide",
			form, hint)
	case m.Assumed:
		warn(path, e.Talos.Version+" is newer than this bastide knows",
			form+"; bastide cannot check which Kubernetes they run, or whether their etcd reads a snapshot", hint)
	}

	if e.Kubernetes.Unknown() {
		warn(about("kubernetes.version", e.Kubernetes.Version),
			e.Kubernetes.Version+" is newer than this bastide knows",
			"its add-ons and policies were written for Kubernetes up to "+newestTalos().Latest, hint)
	}
}

// withCanary lets one worker try an unknown Talos before the control plane, if the file has no canary pool.
func (t Talos) withCanary(nodes []Node) []Node {
	if !t.Unknown() || slices.ContainsFunc(nodes, func(n Node) bool { return n.Canary && !n.Frozen }) {
		return nodes
	}
	if i := slices.IndexFunc(nodes, func(n Node) bool { return n.Role == RoleWorker && !n.Frozen }); i >= 0 {
		nodes[i].Canary = true
	}
	return nodes
}
