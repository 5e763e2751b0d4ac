package status

import (
	"cmp"
	"fmt"
	"slices"

	core "k8s.io/api/core/v1"

	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/problem"
	"bastide/internal/talos"
	"bastide/internal/ui"
)

// fullPercent is the usage at which a claim becomes a problem.
const fullPercent = 90

// UnmeasuredClaims returns a line for each node whose claims were not measured because it is not ready.
func (st *Status) UnmeasuredClaims() (lines []string) {
	for _, n := range st.usage.nodes {
		if n.skipped {
			lines = append(lines, "could not check how full the claims on "+n.name+" are: the node is not ready")
		}
	}
	return lines
}

// usageOn names the check of the claims on one node.
func usageOn(node string) string { return "the usage of the claims on " + node }

// claims reports the claims that are nearly full, and notes what was not measured.
func (j *judge) claims() {
	j.out.Pending = append(j.out.Pending, j.UnmeasuredClaims()...)
	for _, n := range j.usage.nodes {
		if err := cmp.Or(n.bytesErr, n.inodesErr); err != nil { // judge.claim records what this gap hides
			j.out.Gaps = append(j.out.Gaps, problem.Gap{Name: usageOn(n.name), Err: err})
		}
		if n.skipped { // an earlier failure to measure this node might persist
			j.out.Gaps.DoubtSubjects(subjectOfGap(usageOn(n.name)))
		}
	}

	switch {
	case len(j.usage.nodes) == 0: // no node has volumes
	case j.Survey.WithoutTalos():
		j.out.NotCompared = append(j.out.NotCompared, "how full claims are")
	case j.Survey.Reader != nil: // readUsage has not asked the kubelet
		j.out.NotCompared = append(j.out.NotCompared, "the inodes of claims")
	case slices.ContainsFunc(j.Kubernetes, onLoopback):
		j.out.NotCompared = append(j.out.NotCompared, ui.SimulatedInodes)
	}

	for _, c := range j.usage.claims {
		j.claim(c)
	}
}

// claim reports a claim that is running out of space or inodes.
func (j *judge) claim(c core.PersistentVolumeClaim) {
	id := c.Namespace + "/" + c.Name
	var bytes, inodes *talos.Room
	for _, n := range j.usage.nodes {
		space, mounted := n.bytes[c.Spec.VolumeName]
		// If the file system is more than twice as large as the claim, the claim is only a folder in it.
		sharesFileSystem := int64(space.Size/2) > c.Status.Capacity.Storage().Value()
		if sharesFileSystem {
			continue
		}

		if mounted {
			bytes = &space
		}
		if room, counted := n.inodes[id]; counted {
			inodes = &room
		} else if mounted && n.inodes != nil {
			j.out.Pending = append(j.out.Pending, "could not check the inodes of the claim "+id+
				": the kubelet does not report them")
		}
	}

	check := func(cause problem.Cause, resource string, room *talos.Room) {
		subject := "the " + resource + " of the claim " + id
		if room == nil { // it was not measured, so it might be full
			j.out.Gaps.DoubtSubjects(subject)
			return
		}
		if used := percentUsed(*room); used >= fullPercent {
			what := fmt.Sprintf("the claim %s has used %d %% of its %s", id, used, resource)
			j.add(newFinding(rankRest, cause, subject, what).advise(growClaim(c)))
		}
	}

	check(problem.ClaimFull, "space", bytes)
	check(problem.ClaimInodes, "inodes", inodes)
}

func percentUsed(r talos.Room) uint64 {
	if r.Free >= r.Size { // some file systems have no fixed number of inodes
		return 0
	}
	return (r.Size - r.Free) * 100 / r.Size
}

// growClaim advises expanding a claim by half. That also helps with inodes, which ext4 and XFS gain as they grow.
func growClaim(c core.PersistentVolumeClaim) advice.Advice {
	const gibibyte = 1 << 30
	size := c.Status.Capacity.Storage().Value()
	if asked := c.Spec.Resources.Requests.Storage(); asked.Value() > size {
		return advice.Run(advice.Kubectl("describe", "pvc", c.Name, "--namespace", c.Namespace),
			"shows why it has not grown to "+asked.String()+" yet")
	}

	newGiB := (size + size/2 + gibibyte - 1) / gibibyte // rounded up
	patch := fmt.Sprintf(`{"spec":{"resources":{"requests":{"storage":"%dGi"}}}}`, newGiB)
	return advice.Sayf("delete files, or expand the claim with `%s`; if a manifest or a chart defines the claim, "+
		"set the new size there too", advice.Kubectl("patch", "pvc", c.Name, "--namespace", c.Namespace, "--patch", patch))
}
