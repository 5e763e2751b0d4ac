package ledger

// Local follows data on a node's own disk. No backup has it, so it is identified by the disk that it was written on.
type Local struct {
	Disk string // empty until a pod has run, and again once the user has accepted a loss

	gone      bool // that disk
	consented bool // by a command that has stopped halfway, and that any other may finish
}

// LocalStep is a command or an accident, with what the region and Kubernetes show afterwards.
type LocalStep struct {
	Command  string // empty for an accident
	Exit     int    // -1 after a kill
	Consents bool   // the user has named the class local or the data's node, or has written deleteLocalData

	Exists bool   // the disk of the data
	PodOn  string // the disk under the running pod; empty if none runs
}

// Accept gives up lost data. The next pod that runs writes new data.
func (l *Local) Accept() {
	if l.gone {
		*l = Local{}
	}
}

// Gone reports whether data is lost, and the user has not accepted that.
func (l *Local) Gone() bool { return l.gone }

// Judge notes a step. With consentAccepts, consent to delete the disk also accepts the loss.
func (l *Local) Judge(s LocalStep, consentAccepts bool) error {
	if l.Disk != "" && !l.gone && !s.Exists {
		l.gone = true
		if s.Command != "" && !s.Consents && !l.consented {
			return DiskRule.Broken("%s has deleted the disk %s", s.Command, l.Disk)
		}
		if s.Command != "" && consentAccepts {
			l.Accept()
		}
	}
	if l.Disk == "" {
		l.Disk = s.PodOn
		return nil
	}

	l.consented = l.consented || (s.Consents && (s.Exit < 0 || s.Exit == 1) && s.Command != "maintain")
	if s.PodOn != "" && s.PodOn != l.Disk {
		return LossRule.Broken("the pod runs on the disk %s, and its data was on %s", s.PodOn, l.Disk)
	}
	if l.gone && s.Command == "status" && s.Exit == 0 {
		return LossRule.Broken("status passes, and the disk %s is gone", l.Disk)
	}
	return nil
}
