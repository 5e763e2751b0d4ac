package outcome

// These labels begin the lines on standard error. A rehearsal runs bastide as another process, and takes that
// process's messages apart by them.
const (
	Prefix      = "bastide: " // comes before each message, and before ErrorLabel and DebugLabel
	ErrorLabel  = "error: "
	DebugLabel  = "debug: "
	AdviceLabel = "  do: "
	ResumeLabel = "  resume: "
)

// These phrases are part of errors that a rehearsal provokes. It looks for them to show that a command ended for the
// right reason, so the error and the rehearsal share them.
const (
	OfAnotherCluster = "belongs to another cluster"
	WentBack         = "went back to its old system"
	NothingDeleted   = "nothing was deleted"
)
