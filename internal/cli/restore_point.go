package cli

import (
	"cmp"
	"fmt"
	"time"

	"bastide/internal/backup/points"
	"bastide/internal/command/restore"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/words"
)

// describeRestored is the result of a restore of the whole cluster.
func describeRestored(r restore.Restored) string {
	text := fmt.Sprintf("every control plane node has the data of the snapshot %s, which was %s old; the restore took %s",
		r.Snapshot, seconds(r.AgeMS), seconds(r.TookMS))
	if r.Continued {
		text += "\n" + onlyFinished
	}
	text += lines("warning: ", r.Revived.Warnings()) + lines("action required: ", r.Revived.Duties())
	for _, u := range r.Unclaimed {
		text += "\nwarning: the volume " + u.ID + " is unused: " + u.Advice()
	}

	last := lines("", r.GitOps.Lines())
	for _, hold := range r.Held {
		last += "\naction required: " + hold.String()
	}

	p := r.Point
	if p == nil {
		return text + last
	}
	text += fmt.Sprintf("\n%s came back with it; that data was captured within %s after %s",
		points.Describe(p.Volumes, p.Databases), seconds(p.WindowMS), outcome.Time(r.Taken))
	if p.Volumes > 0 {
		text += "\nchecked: " + words.Plural(p.Volumes, "claim has a volume",
			"claims have volumes") + " from the restore point"
	}
	for _, db := range p.Readings {
		text += lines("", db.Lines())
	}
	text += lines("warning: ", p.Warnings) + lines("not checked: ", p.Unchecked)
	if p.Volumes+p.Databases > 0 {
		text += "\nnot checked: the content of files and rows"
	}
	text += describeNewerPoint(p.NewerPoint) + describeUndo(p.Undo, p.UndoDoubt, p.UndoUntil)
	for _, k := range p.Kept {
		text += fmt.Sprintf("\nkept %s, for %s euros a month; %s", k.What, k.Monthly.Euros(2),
			cmp.Or(k.Why, "to delete it: "+k.Delete))
	}
	return text + lines("action required: ", p.Duties) + last
}

const onlyFinished = "this run only finished an earlier restore, so any data written since then is still there; " +
	"to roll back once more, restore again"

// lines begins each text with a line break and a prefix.
func lines(prefix string, texts []string) (all string) {
	for _, text := range texts {
		all += "\n" + prefix + text
	}
	return all
}

func describeNewerPoint(id string) string {
	if id == "" {
		return ""
	}
	return advice.Sayf("\nthe latest restore point, %s, may still contain the damage; check your data, and then run `%s`",
		id, advice.Bastide("backup", "create", advice.Env)).Text
}

func describeUndo(command, doubt string, until time.Time) (text string) {
	if command == "" {
		return ""
	}

	if doubt != "" {
		text = "\nwarning: the undo has not been verified, because " + doubt
	}
	text += "\nto undo the restore: " + command
	if !until.IsZero() {
		text += "\nthe undo can expire after " + outcome.Time(until)
	}
	return text
}

func describeDatabaseRestored(r restore.DatabaseRestored) string {
	text := "the database " + r.Database + " has the content of the point " + r.Point
	switch {
	case r.Continued:
		text = "the database " + r.Database + " got the content of the point " + r.Point + "\n" + onlyFinished
	case !r.Reading.Whole():
		text = "the dump of the point " + r.Point + " was loaded into the database " + r.Database +
			", but has not been verified"
	}
	return text + lines("", r.Reading.Lines()) + "\nnot checked: the content of rows" +
		describeNewerPoint(r.NewerPoint) + describeUndo(r.Undo, r.UndoDoubt, r.UndoUntil)
}
