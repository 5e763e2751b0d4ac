package restore

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/talos/diagnosis"
)

const staleFileWarning = "Your file is older than the one that was applied last, and the nodes and add-ons will get " +
	"its settings. If you can, update your checkout first"

// cautions returns the sentences between the table and the confirmation prompt, with the most serious last.
func (r *restore) cautions(ctx context.Context, v *operation.Survey, m members, addOns addOnChanges) []string {
	d := cmp.Or(r.betterMember(m), r.source)
	var staleFile []string
	if v.Team.FileIsOld() {
		staleFile = []string{staleFileWarning}
	}

	if r.committed() {
		summary := "the cluster has the data of the snapshot " + d.describe() + " already; restore finishes its work"
		return slices.Concat([]string{summary}, r.revivedBy(ctx, v, d).question(), describeDeadWorkers(v),
			describeUnreadAddOns(v), staleFile)
	}

	var stores []string
	if r.Point != "" {
		stores = r.point.stores.Describe()
	}
	if d != nil {
		stores = append(stores, d.fences...)
	}
	saved, unsaved := r.describeUndo(v.Etcd, m)
	held, applied := addOns.describe()

	return slices.Concat(
		held,
		r.scope.describe(addOns.FileLacks || addOns.err != nil),
		r.displaced(),
		stores,
		r.gitQuestion(ctx, v, d),
		r.revivedBy(ctx, v, d).question(),
		describeDeadWorkers(v),
		describeUnreadAddOns(v),
		r.describeNodes(v.Etcd),
		saved,
		[]string{r.describeSource(v.Etcd, m)},
		r.doubtsAboutSource(m),
		staleFile,
		applied,
		unsaved,
	)
}

// describeSource says which data the cluster will have, and what is lost.
func (r *restore) describeSource(s diagnosis.State, m members) string {
	lost := ". All later changes to Kubernetes objects will be lost"
	if r.point.stores != nil {
		lost = ". All later changes to Kubernetes objects, and to the restored volumes and databases, will be lost"
	}

	switch next := r.betterMember(m); {
	case s.Works():
		return "The cluster is currently working. This takes it back to the snapshot " +
			cmp.Or(next, r.source).describe() + lost
	case next != nil:
		return "The restore uses the data that remains on an etcd member: " + next.describe() +
			". Anything that was written later is lost"
	case r.source != nil:
		return "The cluster will have the data of the snapshot " + r.source.describe() + lost
	}
	return "There is no snapshot, and no data that can be read now. All of it may be lost"
}

// doubtsAboutSource says what is wrong with the data that the cluster will have.
func (r *restore) doubtsAboutSource(m members) []string {
	next := r.betterMember(m)
	d := cmp.Or(next, r.source, &Data{})

	lines := d.deletions.describe()
	if d.note != "" {
		lines = append(lines, d.note)
	}

	if next != nil && next != m.good {
		lines = append(lines, "etcd reports that data as corrupt, but no other data exists")
	} else if next == nil && d.corrupt {
		lines = append(lines, "That snapshot was taken during the alarm CORRUPT; --at chooses an earlier one")
	}
	return lines
}

// describeUndo says how the current data is saved, or else that it might be lost.
func (r *restore) describeUndo(s diagnosis.State, m members) (saved, unsaved []string) {
	next := r.betterMember(m)
	newer := m.newest != nil && m.newest != next && m.newest.NewerThan(cmp.Or(next, r.source).Data)
	hasData := newer || s.Works() || r.Point != ""

	switch {
	case !hasData, r.Rebuild != "", r.point.inherited:
		return nil, nil
	case r.Unsaved:
		return nil, []string{"The current data is lost if it cannot be saved"}
	case r.Point != "" && len(r.source.point.Databases) > 0:
		return []string{"bastide first saves the current state as a restore point. Stop database clients outside the " +
			"cluster, or their last writes will not be saved"}, nil
	case r.Point != "":
		return []string{"bastide first saves the current state as a restore point"}, nil
	case newer:
		return []string{"bastide first saves the newer data of " + m.newest.describe() + " as a snapshot"}, nil
	}
	return []string{"bastide first saves the current data as a snapshot"}, nil
}

// describeNodes says what happens to the control plane nodes.
func (r *restore) describeNodes(s diagnosis.State) (lines []string) {
	if starts := strings.Join(s.In(down...), ", "); starts != "" && r.rescues() {
		lines = append(lines, "restore first starts "+starts+
			". If the cluster then recovers, the restore stops there; if newer data is found, the restore uses it")
	}
	if len(r.aside) > 0 {
		lines = append(lines, strings.Join(r.aside, ", ")+
			": the server is deleted, and the disks are set aside. Data that exists only on those disks is not restored")
	}
	if resets := slices.Concat(s.In(holders...), s.In(down...)); len(resets) > 0 {
		lines = append(lines, "Everything in /var is deleted on "+strings.Join(resets, ", "))
	}
	return lines
}

// describeDeadWorkers names the workers that the restore does not wait for.
func describeDeadWorkers(v *operation.Survey) []string {
	if v.Cluster == nil || len(v.Cluster.Dead) == 0 {
		return nil
	}
	return []string{"These workers do not answer, so the restore continues without them: " +
		strings.Join(v.Cluster.Dead, ", ") + ". Their pods might not run until you replace them"}
}

func (d *Data) describe() string {
	return fmt.Sprintf("%s (revision %d, of %s)", d.Name, d.Revision, outcome.Time(d.Time))
}
