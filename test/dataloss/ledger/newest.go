package ledger

import (
	"errors"
	"slices"
	"strings"
)

// lineage knows which value each write has replaced. The good data of a store is its value with its ancestors, so
// what a restore has left on purpose does not count.
type lineage struct {
	parents map[Value]Value
	losses  map[Store]loss // accidents for which the user has chosen no restore
}

// loss is what a store had before an accident.
type loss struct {
	value  Value
	volume string
}

func (l lineage) note(s Store, before Reading, now Value) {
	switch was := before.Values[s]; {
	case now.IsData():
		l.parents[now] = was
		delete(l.losses, s)
	case was.IsData():
		l.losses[s] = loss{was, before.Volumes[s]}
	}
}

// noteRemoval follows a claim that has left the file with its application. If it returns empty, its data is missing.
func (l *Ledger) noteRemoval(s Store, now Value) {
	_, waits := l.lineage.losses[s]
	switch {
	case s == Database || l.Restoring():
	case now == Removed:
		l.lineage.note(s, l.last, now)
	case waits && l.held[s] == Removed && now == Empty:
		l.lost[s] = l.archive.lastWith(s)
	}
}

// LossAccepted notes that the user continues without the lost data of a store.
func (l *Ledger) LossAccepted(s Store) {
	delete(l.lost, s)
	delete(l.lineage.losses, s)
}

// isChoiceFor reports whether the user has chosen a store's data. The restore of a namespace skips existing claims.
func (l *Ledger) isChoiceFor(s Store, r Restore) bool {
	return r.Chosen && (!r.OnlyMissing || l.last.Volumes[s] == "")
}

// judgeNewest wants a restore to end a loss with the newest good data, unless the user has named another source.
func (l *Ledger) judgeNewest(c Command, now Reading) (err error) {
	if c.refused() {
		return nil
	}

	for _, s := range c.Restore.Stores {
		_, waits := l.lineage.losses[s]
		switch {
		case l.isChoiceFor(s, c.Restore) || l.Restoring():
			delete(l.lineage.losses, s)
		case waits && now.Values[s].IsData():
			err = errors.Join(err, l.judgeRecovered(s, now.Values[s], c.Restore))
		}
	}
	return err
}

// judgeRecovered compares what a lost store has got with the good data on its own volume and in restore points.
func (l *Ledger) judgeRecovered(s Store, restored Value, r Restore) error {
	lost := l.lineage.losses[s]
	name := l.last.VolumeNames[lost.volume]
	declined := name != "" && strings.Contains(r.Alternatives, name) && r.Asked != ""

	var best Value
	v := lost.value
	for ; v.IsData() && v != restored; v = l.lineage.parents[v] {
		retained := !declined && slices.Contains(l.last.Holdings, Holding{lost.volume, true, v})
		if best == "" && (retained || l.inRegularPoint(s, v)) {
			best = v
		}
	}

	switch {
	case best == "":
		return nil
	case v == restored:
		return NewestRule.Broken("%s has got %s, although %s exists", s, restored, best)
	}
	return AbandonedRule.Broken("%s has got %s, although %s exists", s, restored, best)
}

func (l *Ledger) inRegularPoint(s Store, v Value) bool {
	return slices.ContainsFunc(l.archive.all, func(p *entry) bool {
		return listed(l.last.Points, p.ID).Whole && !p.Undo && p.values[s] == v && l.archive.loads(p.ID)
	})
}

// retained returns what the last volume of a claim contains; empty if that is deleted.
func (l *Ledger) retained(s Store) Value {
	var id string
	for _, r := range l.past {
		if r.Values[s].IsData() {
			id = r.Volumes[s]
		}
	}

	for _, h := range l.last.Holdings {
		if h.ID == id {
			return h.Value
		}
	}
	return ""
}
