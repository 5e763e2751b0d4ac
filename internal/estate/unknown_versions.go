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

// BeyondLibrary says that the file's Talos is of a later minor version than bastide's library for it.
func (t Talos) BeyondLibrary() bool {
	m, _ := MinorOf(t.Version)
	return m.BeyondLibrary
}

// Form is the version of Talos for which bastide writes configurations. Talos reads those of earlier versions.
func (t Talos) Form() string {
	if t.BeyondLibrary() {
		return ProvenTalos().Newest
	}
	return t.Version
}

// Unknown says that the file's Kubernetes is of a later minor version than this bastide knows.
func (k Kubernetes) Unknown() bool { return minorOf(k.Version) > minorOf(ProvenTalos().Latest) }

// UnknownVersion names the file's Talos or Kubernetes if this bastide does not know it; otherwise it is empty.
func UnknownVersion(e *Estate) string {
	switch {
	case e.Talos.Unknown():
		return "Talos " + e.Talos.Version
	case e.Kubernetes.Unknown():
		return "Kubernetes " + e.Kubernetes.Version
	}
	return ""
}

// SupportNote says why a Talos whose support has ended is still the one to choose; empty for any other.
func (t Talos) SupportNote() string {
	m, known := MinorOf(t.Version)
	if !known || m.Ended == "" || m.Minor != ProvenTalos().Minor {
		return ""
	}
	return fmt.Sprintf("the file has Talos 1.%d, although its community support ended on %s, because bastide has run "+
		"Talos 1.%d only on simulated nodes", m.Minor, m.Ended, m.Minor+1)
}

func (e *Estate) unknownVersionWarnings(warn func(path, what, why, hint string)) {
	const hint = "read its release notes, and try it in another environment first"
	form := fmt.Sprintf("nodes get the configuration of Talos 1.%d and check it themselves", ProvenTalos().Minor)
	path := about("talos.version", e.Talos.Version)

	if e.Talos.Unknown() {
		warn(path, e.Talos.Version+" is newer than this bastide knows",
			form+"; bastide cannot check which Kubernetes they run, or whether their etcd reads a snapshot", hint)
	}

	if e.Kubernetes.Unknown() {
		warn(about("kubernetes.version", e.Kubernetes.Version),
			e.Kubernetes.Version+" is newer than this bastide knows",
			"its add-ons and policies were written for Kubernetes up to "+ProvenTalos().Latest, hint)
	}
}

// withCanary lets one worker try an unproven Talos before the control plane, if the file has no canary pool.
func (t Talos) withCanary(nodes []Node) []Node {
	if !t.BeyondLibrary() || slices.ContainsFunc(nodes, func(n Node) bool { return n.Canary && !n.Frozen }) {
		return nodes
	}
	if i := slices.IndexFunc(nodes, func(n Node) bool { return n.Role == RoleWorker && !n.Frozen }); i >= 0 {
		nodes[i].Canary = true
	}
	return nodes
}
