package talos

// Trouble is something in a cluster that will hurt later, why, and the command that puts it right.
type Trouble struct{ What, Why, Fix string }

// String is the trouble in one line.
func (t Trouble) String() string { return t.What + ": " + t.Why + "; " + t.Fix }
