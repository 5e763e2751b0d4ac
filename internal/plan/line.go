package plan

import "slices"

// Line is one fact about a step. Code decides by its fields, and never by its words. A line without an Op is a note,
// which only people read.
type Line struct {
	Op      LineOp
	Object  Object
	Field   Field  // that changes
	Related string // see the operations
	Why     string // an object stays, is retained or is not compared; the plan's ID does not cover it
	Effects Effects
	Text    string // of a note, or of a line of a diff; the plan's ID does not cover it
}

// Object names a Kubernetes object.
type Object struct{ Kind, Namespace, Name string }

// Field is the change of one value. Both values are whole, but masked, so they are equal if only a secret differs.
type Field struct {
	Path     string // such as spec.containers[0].image
	From, To string // in JSON; empty if the field is absent
}

// LineOp is what a line says.
type LineOp string

// The operations.
const (
	ObjectMissing    LineOp = "missing"    // it is created
	ObjectChanged    LineOp = "changed"    // in Field
	ObjectReplaced   LineOp = "replaced"   // it is a Job, which Kubernetes cannot change
	ObjectUncompared LineOp = "uncompared" // it is applied without a dry run
	ObjectDeleted    LineOp = "deleted"
	ObjectTakenOver  LineOp = "taken over" // it exists, and joins the add-on
	ObjectAdopted    LineOp = "adopted"    // the same, and up deletes it when it leaves the file
	ObjectStays      LineOp = "stays"      // it leaves the add-on, and is not deleted
	ObjectRetained   LineOp = "retained"   // it is a claim that Kubernetes deletes, and its volume Related is retained
	ObjectSeparated  LineOp = "separated"  // it is a claim that the workload Related has used, and no other does
	ObjectStuck      LineOp = "stuck"      // it is a pod that is deleted, because it cannot start with its old version
	ObjectPruned     LineOp = "pruned"     // it loses the fields Related, which leave its definition
	HookRuns         LineOp = "hook"       // at the event Related

	NewAddress  LineOp = "new address"  // a lost address is replaced, which changes the output Related
	NewExpiry   LineOp = "new expiry"   // a bucket gets a lifecycle rule
	NotYetRead  LineOp = "not yet read" // an add-on is compared only during the run
	Diff        LineOp = "diff"         // Text is a line of a unified diff
	OnlyRelease LineOp = "only release" // the diff has nothing but the version of Kubernetes in Field
)

// GoesWithReplica is the Why of a claim whose StatefulSet is scaled down.
const GoesWithReplica = "goes with its replica"

// Effects are what a change does besides changing its object. A change without any is known to be harmless.
type Effects uint16

// The effects. The plan's ID has their values.
const (
	Restarts     Effects = 1 << iota // pods are replaced
	Stops                            // pods end, and are not replaced
	Runs                             // a program runs once, and bastide cannot know what it does
	Readdresses                      // a public address may change
	ByOperator                       // an operator decides what follows
	ByAutoscaler                     // an autoscaler decides how many pods stay
	Unforeseen                       // bastide does not know what follows
	Harms                            // the line itself says what stops or is lost
	Guards                           // it is about what restricts access, such as a policy

	Undecided = ByOperator | ByAutoscaler | Unforeseen
)

// Has reports whether a line has any of some effects.
func (l Line) Has(e Effects) bool { return l.Effects&e != 0 }

// Lines are the details of a step, in the order in which they are shown.
type Lines []Line

// Notes returns a note for each text.
func Notes(texts ...string) (all Lines) {
	for _, text := range texts {
		all = append(all, Line{Text: text})
	}
	return all
}

// Add appends lines.
func (all *Lines) Add(lines ...Line) { *all = append(*all, lines...) }

// Note adds notes.
func (all *Lines) Note(texts ...string) { all.Add(Notes(texts...)...) }

// Having returns the lines with any of some effects.
func (all Lines) Having(e Effects) Lines {
	return slices.DeleteFunc(slices.Clone(all), func(l Line) bool { return !l.Has(e) })
}

// Of returns the lines with one of some operations.
func (all Lines) Of(ops ...LineOp) Lines {
	return slices.DeleteFunc(slices.Clone(all), func(l Line) bool { return !slices.Contains(ops, l.Op) })
}

// With returns the lines with some more effects.
func (all Lines) With(e Effects) Lines {
	all = slices.Clone(all)
	for i := range all {
		all[i].Effects |= e
	}
	return all
}
