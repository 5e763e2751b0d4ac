package ledger

import (
	"slices"
	"strings"
	"time"
)

// deletion is the end of a claim whose volume addons.storage.keepDeleted keeps.
type deletion struct {
	store    Store
	at       time.Time     // when its period began
	needSeen bool          // maintain has run while an application was missing its data
	period   time.Duration // the shortest that a file has asked for since
}

// ClaimsDeleted wants the volumes of some claims to outlive them, if the file says so. All but those in retained may
// expire later. Happened comes after it.
func (l *Ledger) ClaimsDeleted(now Reading, claims, retained []Store) error {
	promised := !slices.ContainsFunc(l.archive.files, func(f File) bool { return f.KeepDeleted == 0 }) && !l.Restoring()
	for _, s := range claims {
		volume := Holding{l.last.Volumes[s], true, l.last.Values[s]}
		if promised && volume.Value.IsData() && !slices.Contains(now.Holdings, volume) {
			return DeletedRule.Broken("the volume of %s has gone with its claim", s)
		}
		if !slices.Contains(retained, s) {
			l.deleted[volume.ID] = &deletion{store: s, at: now.Now}
		}
	}

	l.followDeleted(now)
	return nil
}

// followDeleted forgets the volumes that are in use again, and notes a shorter period. The period of a needed
// volume begins when the need ends.
func (l *Ledger) followDeleted(now Reading) {
	for id, d := range l.deleted {
		if now.Volumes[d.store] == id {
			delete(l.deleted, id)
			continue
		}
		d.needSeen = d.needSeen && l.needs(id)
		if d.needSeen {
			d.at = now.Now
		}
		for _, f := range l.archive.files {
			if f.KeepDeleted > 0 && (d.period == 0 || f.KeepDeleted < d.period) {
				d.period = f.KeepDeleted
			}
		}
	}
}

// mayExpire reports whether a volume has waited long enough, and has no data that an application is missing.
func (l *Ledger) mayExpire(id string, now Reading) bool {
	d := l.deleted[id]
	if d == nil || d.period == 0 {
		return false
	}

	return !l.needs(id) && now.Now.Sub(d.at) >= d.period
}

// needs reports whether an application, running or stopped, is missing the data of a deleted volume.
func (l *Ledger) needs(id string) bool {
	s := l.deleted[id].store
	return l.lost[s] != "" && l.lineage.losses[s].volume == id
}

// noteSeenNeeds records the needs that maintain has seen. bastide cannot know of one that begins and ends between two
// rounds.
func (l *Ledger) noteSeenNeeds(c Command) {
	hindered := c.Disturbed || c.refused() || c.Outdated || c.File.Stale || l.Restoring()
	if c.Name != "maintain" || hindered {
		return
	}

	for id, d := range l.deleted {
		d.needSeen = l.needs(id)
	}
}

// judgeSkipped wants a restore that gives a claim other data to name the kept volume with the claim's last write. That
// volume must no longer expire.
func (l *Ledger) judgeSkipped(c Command, now Reading) (err error) {
	if c.Exit != 0 || l.Restoring() {
		return nil
	}

	for _, s := range c.Restore.Stores {
		lost := l.lineage.losses[s]
		name := l.last.VolumeNames[lost.volume]
		kept := l.deleted[lost.volume] != nil && slices.Contains(l.last.Holdings, Holding{lost.volume, true, lost.value})
		skipped := now.Values[s].IsData() && now.Values[s] != lost.value
		if !kept || !skipped || name == "" || c.Restore.Rescue {
			continue
		}

		delete(l.deleted, lost.volume)
		if !strings.Contains(c.Question.Text, name) {
			err = SkippedRule.Broken("%s has got %s, and the prompt omits %s with %s", s, now.Values[s], name, lost.value)
		}
	}
	return err
}
