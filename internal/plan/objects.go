package plan

// ObjectOp is what a plan does with an object of an add-on.
type ObjectOp int

// The operations. An object whose fields change without a restart has none.
const (
	ObjectDeleted   ObjectOp = iota + 1
	ObjectMissing            // it is created
	ObjectTakenOver          // it exists, and joins the add-on
	ObjectStays              // it leaves the add-on, and is not deleted
	ObjectRestarts           // a change of its fields replaces its pods
	ObjectRetained           // it is a claim that Kubernetes deletes in consequence, and its volume is retained
	ObjectSeparated          // it is a claim with data that no workload of the file uses any more
	ObjectStuck              // it is a pod that is deleted, because it cannot start with its earlier version
)

// Object is what a line of an add-on's Detail is about.
type Object struct {
	Op   ObjectOp
	Kind string
	Name string // with its kind, such as "Service web/old"
	Why  string // why it stays, why its volume is retained, or Deletable
}

// GoesWithReplica is the Why of a claim whose StatefulSet is scaled down.
const GoesWithReplica = "goes with its replica"

// Deletable is the Why of an object that is taken over, and that up deletes when it leaves the file.
const Deletable = "deletable"

// Objects has the meaning of the lines of an add-on's Detail, by line. A screen that counts or sums up objects looks
// each line up here, and does not read its words.
type Objects map[string]Object

// AddObject adds a line about an object to the Detail of an add-on.
func (o *Observed) AddObject(line string, object Object) {
	if o.Objects == nil {
		o.Objects = Objects{}
	}
	o.Objects[line] = object
	o.Detail = append(o.Detail, line)
}
