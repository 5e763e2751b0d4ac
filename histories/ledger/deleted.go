package ledger

import (
	"slices"
	"time"
)

// deletion is the end of a claim whose volume addons.storage.keepDeleted keeps.
type deletion struct {
	store  Store
	at     time.Time
	period time.Duration // the shortest that a file has asked for since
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

// followDeleted forgets the volumes that are in use again, and notes a shorter period.
func (l *Ledger) followDeleted(now Reading) {
	for id, d := range l.deleted {
		if now.Volumes[d.store] == id {
			delete(l.deleted, id)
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

	missed := l.lost[d.store] != "" && l.lineage.losses[d.store].volume == id
	return !missed && now.Now.Sub(d.at) >= d.period
}
