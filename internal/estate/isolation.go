package estate

// isolationWarning warns if the file asks for workload isolation with a version of Talos that does not have it.
func (t Talos) isolationWarning(warn func(path, what, why, hint string)) {
	if is(t.WorkloadIsolation) && !t.Documents() {
		warn(about("talos.workloadIsolation", t.Version), "has no effect with Talos "+t.Version,
			"it is new in Talos 1.14, and the upgrade to that version refuses a file that has it",
			"remove the line, and add it again when the nodes run Talos 1.14")
	}
	if is(t.WorkloadIsolation) && t.Documents() && precedes(t.Version, firstToIsolate) {
		warn(about("talos.workloadIsolation", t.Version), "is faulty in Talos "+t.Version,
			"containerd can fail for up to three minutes at each boot", "upgrade to "+ProvenTalos().Newest)
	}
}
