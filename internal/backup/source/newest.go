package source

import (
	"slices"
	"time"

	core "k8s.io/api/core/v1"

	"bastide/internal/backup/loss"
	"bastide/internal/kube/reclaim"
	"bastide/internal/store"
)

// Candidate is where the data of one lost life is. A kept volume comes first, because it contains the last write.
type Candidate struct {
	Volume string // the kept PersistentVolume; empty if there is none
	Backup Cure
}

// Found reports whether there is any data.
func (c Candidate) Found() bool { return c != Candidate{} }

// Origin names the data in a sentence.
func (c Candidate) Origin() string {
	if c.Volume != "" {
		return "its retained volume " + c.Volume
	}
	return c.Backup.Origin()
}

// Locator says where the newest data of lost claims and databases is, for status and for every restore.
type Locator struct {
	Catalog
	Kept   loss.KeptVolumes
	Now    loss.Present
	Losses []loss.Loss
}

// Lineage returns the records in which loss.Find looks for the Losses. See loss.KeptVolumes.AddTo for its arguments.
func (l *Locator) Lineage(claims []core.PersistentVolumeClaim, vouched ...string) []store.Point {
	return l.Kept.AddTo(l.Now.Restored.WithoutAbandoned(l.Records()), claims, vouched...)
}

// Candidates returns one for each lost life that can be restored. The life that was lost first comes first, because
// the later ones began empty. An undo point is no candidate, because it has the state that the user wanted to leave.
// undo is the one that would otherwise count.
func (l *Locator) Candidates(s loss.Subject) (all []Candidate, undo Cure) {
	i := slices.IndexFunc(l.Losses, func(lost loss.Loss) bool { return lost.Subject == s })
	if i < 0 {
		return nil, undo
	}

	for _, life := range slices.Backward(l.Losses[i].Lives) {
		c := Candidate{Backup: l.Cure(s, life, l.Now.Claims[s], l.Now.Restored.Of(s))}
		if c.Backup.Undo {
			undo = c.Backup
			c.Backup = Cure{}
		}
		if l.Kept.Find(s, life.Volume) != nil {
			c.Volume = life.Volume
		}

		if c.Found() {
			all = append(all, c)
		}
	}
	return all, undo
}

// Newest returns the first of the candidates, which is empty if the subject lacks no data that can be restored.
func (l *Locator) Newest(s loss.Subject) (none Candidate) {
	if all, _ := l.Candidates(s); len(all) > 0 {
		return all[0]
	}
	return none
}

// Ambiguous reports whether a claim has a kept volume, and a later life that only backups contain. Those are pruned
// when the loss ends, so a restore does not choose by itself.
func (l *Locator) Ambiguous(s loss.Subject) bool {
	all, _ := l.Candidates(s)
	return slices.IndexFunc(all, func(c Candidate) bool { return c.Volume == "" }) > 0
}

// Skipped returns the kept volumes whose writes a claim may lack if it gets the data of some time. chosen is the volume
// that it gets, if any.
func (l *Locator) Skipped(s loss.Subject, asOf time.Time, chosen string) (skipped loss.KeptVolumes) {
	candidates, _ := l.Candidates(s)
	for _, v := range l.Kept {
		missed := slices.ContainsFunc(candidates, func(c Candidate) bool { return c.Volume == v.Name })
		if loss.ClaimOf(v) == s && v.Name != chosen && (missed || !reclaim.UnusedSince(&v, asOf)) {
			skipped = append(skipped, v)
		}
	}
	return skipped
}
