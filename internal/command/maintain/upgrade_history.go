package maintain

import (
	"context"
	"encoding/json"
	"time"

	"bastide/internal/command/maintain/round"
	"bastide/internal/estate"
	"bastide/internal/outcome"
)

// upgradeHistory is what rounds remember of the upgrade to one pair of versions. The nodes show neither that it was
// tried nor since when it is due. It lies next to the records of alerts, and has no text, because it is not encrypted.
type upgradeHistory struct {
	Due      time.Time `json:"due"`            // when a round first found it
	Tried    time.Time `json:"tried,omitzero"` // when the last attempt began that did not succeed
	Failed   bool      `json:"failed"`         // that attempt has ended
	Revision int       `json:"revision"`       // the copy with the highest one counts
}

// Each pair of versions has its own history, so a round with an old checkout cannot overwrite that of another.
func historyName(e *estate.Estate) string {
	return "upgrade-" + e.Talos.Version + "-" + e.Kubernetes.Version + ".json"
}

// historyPatience keeps a bucket that is down from holding up the round.
const historyPatience = 20 * time.Second

// recallUpgrade reads the history, and begins one if there is none.
func recallUpgrade(ctx context.Context, r *round.Round) (upgradeHistory, error) {
	if r.May.Window == nil { // nothing is tried, and nothing can be missed
		return upgradeHistory{}, nil
	}
	newest, copies, err := readHistory(ctx, r)
	if err != nil {
		return newest, err
	}
	// A reader cannot write the bucket, so one copy is enough for it.
	if !r.DryRun && (copies == 0 || (r.Can(round.BackUp) && copies < len(r.Memories))) {
		if err := newest.write(ctx, r); err != nil {
			r.Note(err.Error())
		}
	}
	return newest, nil
}

// readHistory merges the copies of the history. A damaged copy counts as none.
func readHistory(ctx context.Context, r *round.Round) (newest upgradeHistory, copies int, err error) {
	ctx, cancel := context.WithTimeout(ctx, historyPatience)
	defer cancel()
	due := r.Now
	for _, m := range r.Memories {
		text, err := m.AlertRecord(ctx, historyName(r.Estate))
		if err != nil {
			return newest, copies,
				outcome.CannotTell("could not read whether the upgrade was tried", "", "the next round tries again").Because(err)
		}
		var h upgradeHistory
		if json.Unmarshal(text, &h) != nil || h.Due.IsZero() {
			continue
		}
		copies++
		if h.Revision >= newest.Revision {
			newest = h
		}
		if h.Due.Before(due) {
			due = h.Due
		}
	}
	newest.Due = due
	return newest, copies, nil
}

// write succeeds if one memory has taken the history. It tries all, because other machines see only the bucket.
func (h upgradeHistory) write(ctx context.Context, r *round.Round) error {
	text, err := json.Marshal(h)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, historyPatience)
	defer cancel()
	written := false
	for _, m := range r.Memories {
		err = m.KeepAlertRecord(ctx, historyName(r.Estate), append(text, '\n'))
		written = written || err == nil
	}
	if !written {
		return outcome.Fail("could not note the state of the upgrade", "", "the next round tries again").Because(err)
	}
	return nil
}

// missed says that a window has closed since the upgrade is due.
func (h upgradeHistory) missed(w *estate.Window, now time.Time) bool {
	return w != nil && !now.Before(closing(*w, w.Next(h.Due)))
}

func closing(w estate.Window, opening time.Time) time.Time {
	return opening.Add(time.Duration(w.Hours) * time.Hour)
}
