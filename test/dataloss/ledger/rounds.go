package ledger

// Round is one of the pod. [Ledger.Ran] judges it like any other maintain, and this adds what only a pod promises.
type Round struct {
	Old      bool // an up has replaced its settings
	Outdated bool // it has said so
	Exit     int
	Changes  []string // the calls with which it has tried to change something
}

// Judge also refuses a pod that cannot use its volume, which would pass all other rules.
func (r Round) Judge() error {
	switch {
	case r.Old && len(r.Changes) > 0:
		return PodRule.Broken("an old one has made %d such calls, the first to %s", len(r.Changes), r.Changes[0])
	case r.Old && !r.Outdated:
		return PodRule.Broken("an old one does not say that it is")
	case r.Exit == 3:
		return PodRule.Broken("it refuses its file or its keys")
	}
	return nil
}
