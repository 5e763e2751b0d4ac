package ledger

import "slices"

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

// judgeNewest wants an advised restore to pass over no newer data that the claim's own volume or a point still has.
func (l *Ledger) judgeNewest(c Command, now Reading) error {
	for _, s := range c.Restore.Stores {
		lost, waits := l.lineage.losses[s]
		restored := now.Values[s]
		chosen := !c.Restore.Advised || l.Restoring()
		if chosen || restored.IsData() {
			delete(l.lineage.losses, s)
		}
		if !waits || chosen || !restored.IsData() {
			continue
		}

		for v := lost.value; v.IsData() && v != restored; v = l.lineage.parents[v] {
			retained := slices.Contains(l.last.Holdings, Holding{lost.volume, true, v})
			points := l.archive.only(func(p *entry) bool {
				return listed(l.last.Points, p.ID).Whole && !p.Undo && p.values[s] == v && l.archive.loads(p.ID)
			})
			if retained || len(points) > 0 {
				return NewestRule.Broken("%s has got %s, although %s exists", s, restored, v)
			}
		}
	}
	return nil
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
