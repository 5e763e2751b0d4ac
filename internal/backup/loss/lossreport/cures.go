package lossreport

import (
	"slices"
	"strings"

	"bastide/internal/backup/loss"
	"bastide/internal/backup/source"
	"bastide/internal/outcome/advice"
)

func (r *Report) advise(l loss.Loss) advice.Advice {
	letGo := advice.Sayf("if you do not need that data, accept the loss with `%s`", l.LetGo())
	if r.Newest(l.Subject).Volume != "" {
		letGo = advice.Sayf("if you do not need that data, mark the claim as unwanted with `%s`", l.LetGo())
	}

	cures, undo := r.Candidates(l.Subject)
	switch {
	case len(cures) > 0:
	case r.CopiesUnread != nil:
		return advice.Sayf("no local restore point can restore it, and the off-site copies could not be read; "+
			"with the replica's access key, `%s` prints the restore command", advice.Bastide("status", advice.Env))
	case r.inLostZone(l):
		return advice.Say("keep the claim until the zone returns, because no off-site copy contains its data")
	case undo.Point != "":
		return advice.Sayf("only an undo point in `%s` contains it, in the state that a restore replaced; "+
			"if you want that state, restore with %s --point %s", advice.Bastide("backup", "list", advice.Env),
			strings.Join(flagsOf(l), " "), undo.Point).OrElse(letGo)
	default:
		return advice.Sayf("it cannot be restored from any restore point; `%s` says why",
			advice.Bastide("backup", "list", advice.Env)).
			OrElse(letGo)
	}

	do := advice.Run(r.command(l, cures[0]), "brings it back from "+cures[0].Origin())
	if l.IsDatabase() && r.noInstance {
		do = advice.Sayf("create the instance with `%s`, and then %s", advice.Up(), do)
	}
	if len(cures) > 1 {
		do = do.And(advice.Say(cures[len(cures)-1].Origin() + " contains the data that was written after an earlier loss"))
	}
	if r.inLostZone(l) {
		return do.And(advice.Sayf("or wait for the zone, or roll all data back to the newest off-site copy with `%s`",
			advice.Bastide("restore", advice.Env, "--point", "latest", "--from", "replica")))
	}
	return do.OrElse(letGo)
}

// flagsOf returns the flags of restore that name one claim or database.
func flagsOf(l loss.Loss) []string {
	if l.IsDatabase() {
		return []string{"--database", l.Name}
	}
	return []string{"--namespace", l.Namespace, "--claim", l.Name}
}

// command covers all lost claims of a namespace that have the same cure. It names them, unless all are gone: then other
// objects of the namespace may be gone too.
func (r *Report) command(l loss.Loss, c source.Candidate) advice.Command {
	if l.IsDatabase() {
		return c.Backup.Command(flagsOf(l))
	}

	n := r.namespaceCures(l.Namespace, c)

	// Without --point, the restore of a namespace gives each claim the retained volume that it has in the snapshot.
	whole := []string{"--namespace", l.Namespace}
	restore := advice.Bastide("restore", advice.Env, "--namespace", l.Namespace)
	newestHasClaims := r.deletedNamespaces[l.Namespace] && !n.lostBefore
	switch {
	case n.allGoneInBackup && len(n.fromVolumes) == 0:
		return c.Backup.Command(whole)
	case n.allGoneInBackup && c.Backup.State == source.Local && !newestHasClaims:
		return restore.With("--snapshot", c.Backup.Point)
	case r.deletedNamespaces[l.Namespace] && !n.snapshotsKnowVolumes:
		return restore.With(n.fromVolumes...)
	case r.deletedNamespaces[l.Namespace]:
		return restore
	case c.Volume != "":
		return restore.With(n.fromVolumes...)
	}
	return c.Backup.Command(slices.Concat(whole, n.fromBackup))
}

// namespaceCures sums up the cures of the lost claims in one namespace, as compared with one of them.
type namespaceCures struct {
	fromVolumes, fromBackup []string // flags that name the claims with retained volumes, and those with that cure
	allGoneInBackup         bool     // no claim exists, and that cure's backup has them all
	snapshotsKnowVolumes    bool
	lostBefore              bool // a claim was lost more than once
}

func (r *Report) namespaceCures(namespace string, c source.Candidate) namespaceCures {
	n := namespaceCures{allGoneInBackup: true, snapshotsKnowVolumes: true}
	for _, l := range r.Losses {
		if l.Namespace != namespace {
			continue
		}

		its := r.Newest(l.Subject)
		if its.Volume != "" {
			n.fromVolumes = append(n.fromVolumes, "--claim", l.Name, "--volume", its.Volume)
		} else if its == c {
			n.fromBackup = append(n.fromBackup, "--claim", l.Name)
		}

		known := r.backupKnowsVolume(its) && r.volume(its.Volume).DeletionTimestamp == nil
		n.allGoneInBackup = n.allGoneInBackup && l.Kind == loss.Gone && its.Backup == c.Backup && known
		n.snapshotsKnowVolumes = n.snapshotsKnowVolumes && known
		n.lostBefore = n.lostBefore || len(l.Lives) > 1
	}
	return n
}

// backupKnowsVolume is false if a claim got its retained volume after the backup was taken.
func (r *Report) backupKnowsVolume(c source.Candidate) bool {
	for _, p := range r.Records() {
		for _, v := range p.Volumes {
			if p.ID == c.Backup.Point && v.Volume == c.Volume {
				return true
			}
		}
	}
	return c.Volume == ""
}
