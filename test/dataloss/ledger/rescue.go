package ledger

import "strings"

// judgeRescue wants a rescue to start etcd, and to leave each claim its data. No etcd snapshot might know a volume that
// the storage driver has just created, so it is enough to name such a volume.
func (l *Ledger) judgeRescue(c Command, now Reading) error {
	if !c.Restore.Rescue || c.Disturbed {
		return nil
	}
	if now.Values[Etcd] == Closed {
		return RescueRule.Broken("it exits with %d, and etcd is down", c.Exit)
	}
	if l.course.rolledBack.IsData() && now.Values[Etcd] == l.course.rolledBack {
		return EndingRule.Broken("etcd has %s again, which the restore has rolled back", now.Values[Etcd])
	}

	for _, s := range c.Restore.Stores {
		was := l.last.Values[s]
		volume := l.last.Volumes[s]
		switch {
		case s == Etcd || !was.IsData() || now.Values[s] == was:
		case l.restoredVolumes[s] == volume:
			return EndingRule.Broken("%s had %s, and has %s", s, was, now.Values[s])
		case !strings.Contains(c.Question.Text, volume):
			return RescueRule.Broken("%s has lost %s, and the prompt does not name the volume %s", s, was, volume)
		}
	}
	return nil
}
