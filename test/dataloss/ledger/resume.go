package ledger

import "slices"

// course is what the newest restore has done so far, over all of its runs.
type course struct {
	asked      string         // the point that its first run has named
	replaced   map[Store]bool // the store has got the source's data
	rolledBack Value          // what etcd had before, if the source has another value
}

// judgeResume wants a printed resume command to keep the source, and to replace no store a second time. A database is
// loaded again until its restore has ended, because nothing else shows that the load was whole.
func (l *Ledger) judgeResume(c Command, now Reading) error {
	r := c.Restore
	if !r.IsResume {
		return nil
	}
	if l.course.asked != "" && r.Source != "" && r.Source != l.course.asked {
		return ResumeRule.Broken("it has restored %s instead of %s", r.Source, l.course.asked)
	}

	for _, s := range Stores {
		was := l.last.Values[s]
		mayLoadAgain := s == Database && l.open[s] != nil
		if l.course.replaced[s] && !mayLoadAgain && was.IsData() && now.Values[s] != was {
			return ResumeRule.Broken("it has replaced %s again, which had %s, and has %s", s, was, now.Values[s])
		}
	}
	return nil
}

// noteCourse records the stores that a restore has replaced, whichever command has done that part of it.
func (l *Ledger) noteCourse(c Command, now Reading) {
	r := c.Restore
	runs := len(r.Stores) > 0 && !c.refused()
	if runs && !r.IsResume && (!l.Restoring() || (r.Asked != "" && r.Asked != l.course.asked)) {
		l.course = course{asked: r.Asked, replaced: map[Store]bool{}}
	}

	for _, s := range Stores {
		ofThisRun := runs && slices.Contains(r.Stores, s)
		value := now.Values[s]
		if (!ofThisRun && l.open[s] == nil) || !value.IsData() {
			continue
		}

		if value != l.held[s] || (ofThisRun && (c.Exit == 0 || r.Rescue)) {
			l.course.replaced[s] = true
		}
		if s == Etcd && value != l.held[s] {
			l.course.rolledBack = l.held[s]
		}
		if now.Volumes[s] != l.last.Volumes[s] {
			l.restoredVolumes[s] = now.Volumes[s]
		}
	}
}
