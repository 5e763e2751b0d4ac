package plan

import (
	"cmp"
	"strings"

	"bastide/internal/outcome/mask"
)

// The long form of each line, which journals, alerts and JSON share with --verbose. Package ui has the short one.

// widestValue is how much of a value the long form shows.
const widestValue = 160

func (o Object) String() string {
	if o.Namespace == "" {
		return o.Kind + " " + o.Name
	}
	return o.Kind + " " + o.Namespace + "/" + o.Name
}

// String is empty for a line that only the summary of a plan uses.
func (l Line) String() string {
	name := l.Object.String()
	switch l.Op {
	case ObjectMissing:
		return name + ": does not exist"
	case ObjectChanged:
		return name + " " + l.Field.Path + ": " + l.values()
	case ObjectReplaced:
		return name + " is replaced and runs again after any work in progress, because Kubernetes cannot change a Job"
	case ObjectUncompared:
		return name + " is applied without a comparison, " + l.Why
	case ObjectDeleted:
		return name + ": is deleted"
	case ObjectTakenOver:
		return name + ": exists, and becomes part of the add-on"
	case ObjectAdopted:
		return name + ": exists, and becomes part of the add-on, which deletes it when it leaves the file"
	case ObjectStays:
		return name + ": stays, because " + l.Why
	case ObjectRetained:
		return name + ": " + l.Why + "; its volume " + l.Related + " is retained"
	case ObjectSeparated:
		return name + ": keeps the data of " + l.Related + ", but no workload of the file uses it"
	case ObjectStuck:
		return name + ": is replaced, because it cannot start with its earlier version"
	case ObjectPruned:
		return name + ": loses what its definition no longer has: " + l.Related
	case HookRuns:
		return "runs the " + l.Related + " hook " + name
	case NewAddress:
		return "the earlier address is gone, so " + l.Related + " changes"
	default:
		return l.Text
	}
}

func (l Line) values() string {
	from, to := AroundDifference(cmp.Or(l.Field.From, "none"), cmp.Or(l.Field.To, "none"), widestValue)
	switch {
	case l.Object.Kind == "Secret" && l.Field.To == "":
		return "(secret) -> none"
	case l.Object.Kind == "Secret":
		return "(secret) -> (another secret)"
	case l.Field.From == l.Field.To:
		return to + mask.Changed
	}
	return from + " -> " + to
}

// Texts returns the long forms of the lines that have one.
func (all Lines) Texts() (texts []string) {
	for _, l := range all {
		if text := l.String(); text != "" || l.Op == "" || l.Op == Diff {
			texts = append(texts, text)
		}
	}
	return texts
}

// AroundDifference shortens two texts to a number of characters, and keeps their first difference.
func AroundDifference(one, other string, width int) (string, string) {
	a := []rune(one)
	b := []rune(other)
	same := 0
	for same < min(len(a), len(b)) && a[same] == b[same] {
		same++
	}

	const dots = "..."
	lead := dots
	if strings.HasPrefix(one, `"`) {
		lead = `"` + dots
	}
	from := 0
	if longest := max(len(a), len(b)); one != other && longest > width && same > width/2 {
		from = min(same-width/3, longest-width+len(lead))
	}
	cut := func(text []rune) string {
		if from > 0 {
			text = append([]rune(lead), text[from:]...)
		}
		if len(text) > width {
			return string(text[:width-len(dots)]) + dots
		}
		return string(text)
	}
	return cut(a), cut(b)
}
