package cli

import (
	"fmt"
	"strings"
	"time"

	"bastide/internal/command/restore/live"
	"bastide/internal/command/restore/namespace"
	"bastide/internal/outcome/advice"
	"bastide/internal/ui"
)

func (a *app) showNamespaceRestored(r namespace.Restored, err error) error {
	if err != nil {
		return err
	}
	text := fmt.Sprintf("restored the namespace %s from the etcd snapshot %s\n"+
		"  Kubernetes objects: %d\n  volume claims with their data: %d",
		r.Namespace, r.Snapshot, r.Objects, r.Volumes)
	if r.Unchanged && len(r.OtherData) > 0 {
		text = "nothing was restored, because " + r.Namespace + " already contains every object in the snapshot " + r.Snapshot
	} else if r.Unchanged {
		text = fmt.Sprintf("nothing to restore in %s from the snapshot %s; for an earlier one, add --at or --snapshot, "+
			"and for the data of a claim, add --claim",
			r.Namespace, r.Snapshot)
	}
	if r.Bare() {
		text = "created the namespace " + r.Namespace + " without its other objects, because no etcd snapshot contains it"
	}
	if len(r.Empty) > 0 {
		text += "\n  volume claims that are empty: " + strings.Join(r.Empty, ", ")
	}
	text += lines("warning: ", r.OtherData)
	if len(r.Gone) > 0 {
		text += "\nwarning: something has deleted these again: " + strings.Join(r.Gone, ", ")
	}
	if r.Unchecked != "" {
		text += "\nnot checked: whether the objects are there: " + r.Unchecked
	}
	if r.Volumes > 0 {
		text += "\nnot checked: the content of the volumes"
	}
	if len(r.NewPorts) > 0 {
		a.ui.Notice("these Services got new node ports, because their old ports were in use: " +
			strings.Join(r.NewPorts, ", "))
	}
	for _, line := range r.Refused {
		a.ui.Notice("left out: " + line)
	}
	a.ui.Result("namespace-restored", text+lines("", r.GitOps.Lines()), r)
	showFenced(a.ui, r.Fenced)
	return r.Failure()
}

// showFenced ends the restore of a part as incomplete if it leaves a database down.
func showFenced(out ui.Printer, fenced []string) {
	if len(fenced) > 0 {
		out.Verdict(ui.Verdict{Skipped: fenced,
			Sentence: "the data is restored, but a database is down until it has a new archive"})
	}
}

func describeClaimsRestored(r live.ClaimsRestored) string {
	var text []string
	for _, c := range r.Claims {
		what := "the PersistentVolume " + c.Volume
		if c.Point != "" {
			what = "a volume from the restore point " + c.Point
		}
		text = append(text, "checked: the claim "+r.Namespace+"/"+c.Claim+" has "+what)
	}
	if r.Unchanged {
		text = append(text, "this run changed nothing, so any data written since the earlier restore is still there")
	}
	for _, line := range r.OtherData {
		text = append(text, "warning: "+line)
	}
	text = append(text, "not checked: the content of the volumes, and whether the pods work with it")
	if r.Undo != "" {
		text = append(text, advice.Sayf("the replaced volumes are kept; `%s` shows what they cost, and how to delete them",
			advice.Bastide("doctor", advice.Env)).Text)
	}
	return strings.Join(text, "\n") + describeNewerPoint(r.NewerPoint) + describeUndo(r.Undo, "", time.Time{}) +
		lines("", r.GitOps.Lines())
}
