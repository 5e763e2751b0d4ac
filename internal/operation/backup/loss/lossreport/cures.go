package lossreport

import (
	"slices"
	"strings"

	"bastide/internal/operation/backup/loss"
	"bastide/internal/operation/backup/source"
	"bastide/internal/outcome/advice"
)

// cure is where the data of one lost life is. A retained volume comes first, because it has the last write.
type cure struct {
	volume string // the retained PersistentVolume; empty if there is none
	backup source.Cure
}

func (c cure) origin() string {
	if c.volume != "" {
		return "its retained volume " + c.volume
	}
	return c.backup.Origin()
}

// cures has one for each lost life that can be restored, the oldest first. An undo point is none, because it has the
// state that the user wanted to leave. undo is the one that would otherwise count.
func (r *Report) cures(l loss.Loss) (all []cure, undo source.Cure) {
	for _, life := range slices.Backward(l.Lives) {
		c := cure{backup: r.backups.Cure(l.Subject, life, r.now.Claims[l.Subject], r.now.Restored.Of(l.Subject))}
		if c.backup.Undo {
			undo, c.backup = c.backup, source.Cure{}
		}
		if r.retained.has(l.Subject, life.Volume) {
			c.volume = life.Volume
		}
		if c != (cure{}) {
			all = append(all, c)
		}
	}
	return all, undo
}

func (r *Report) firstCure(l loss.Loss) (none cure) {
	if all, _ := r.cures(l); len(all) > 0 {
		return all[0]
	}
	return none
}

func (r *Report) advise(l loss.Loss) advice.Advice {
	letGo := advice.Sayf("to go on without that data, run `%s`", l.LetGo())
	cures, undo := r.cures(l)
	switch {
	case len(cures) > 0:
	case r.backups.CopiesUnread != nil:
		return advice.Sayf("no local point can restore it, and the copies could not be read; with the replica's key, "+
			"`%s` names the restore", advice.Bastide("status", advice.Env))
	case r.inLostZone(l):
		return advice.Say("keep the claim until the zone returns, because no copy has its data")
	case undo.Point != "":
		return advice.Sayf("only an undo point in `%s` has it, with the state that a restore replaced; if you want that "+
			"state, restore with %s --point %s", advice.Bastide("backup", "list", advice.Env),
			strings.Join(flagsOf(l), " "), undo.Point).And(letGo)
	default:
		return advice.Sayf("no point can restore it, and `%s` says why", advice.Bastide("backup", "list", advice.Env)).
			And(letGo)
	}

	do := advice.Run(r.command(l, cures[0]), "brings it back from "+cures[0].origin())
	if l.IsDatabase() && r.noInstance {
		do = advice.Sayf("create the instance with `%s`, and then %s", advice.Up(), do)
	}
	if len(cures) > 1 {
		do = do.And(advice.Say(cures[len(cures)-1].origin() + " has what was written after an earlier loss"))
	}
	if r.inLostZone(l) {
		return do.And(advice.Sayf("or wait for the zone, or take all data back to the newest copy with `%s`",
			advice.Bastide("restore", advice.Env, "--point", "latest", "--from", "replica")))
	}
	return do.And(letGo)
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
func (r *Report) command(l loss.Loss, c cure) advice.Command {
	if l.IsDatabase() {
		return c.backup.Command(flagsOf(l))
	}

	n := r.namespaceCures(l.Namespace, c)

	// Without --point, the restore of a namespace gives each claim the retained volume that it has in the snapshot.
	whole := []string{"--namespace", l.Namespace}
	restore := advice.Bastide("restore", advice.Env, "--namespace", l.Namespace)
	newestHasClaims := r.deletedNamespaces[l.Namespace] && !n.lostBefore
	switch {
	case n.allGoneInBackup && len(n.fromVolumes) == 0:
		return c.backup.Command(whole)
	case n.allGoneInBackup && c.backup.State == source.Local && !newestHasClaims:
		return restore.With("--snapshot", c.backup.Point)
	case r.deletedNamespaces[l.Namespace] && !n.snapshotsKnowVolumes:
		return restore.With(n.fromVolumes...)
	case r.deletedNamespaces[l.Namespace]:
		return restore
	case c.volume != "":
		return restore.With(n.fromVolumes...)
	}
	return c.backup.Command(slices.Concat(whole, n.fromBackup))
}

// namespaceCures sums up the cures of the lost claims in one namespace, as compared with one of them.
type namespaceCures struct {
	fromVolumes, fromBackup []string // flags that name the claims with retained volumes, and those with that cure
	allGoneInBackup         bool     // no claim exists, and that cure's backup has them all
	snapshotsKnowVolumes    bool
	lostBefore              bool // a claim was lost more than once
}

func (r *Report) namespaceCures(namespace string, c cure) namespaceCures {
	n := namespaceCures{allGoneInBackup: true, snapshotsKnowVolumes: true}
	for _, l := range r.Losses {
		if l.Namespace != namespace {
			continue
		}

		its := r.firstCure(l)
		if its.volume != "" {
			n.fromVolumes = append(n.fromVolumes, "--claim", l.Name, "--volume", its.volume)
		} else if its == c {
			n.fromBackup = append(n.fromBackup, "--claim", l.Name)
		}

		known := r.backupKnowsVolume(its) && r.volume(its.volume).DeletionTimestamp == nil
		n.allGoneInBackup = n.allGoneInBackup && l.Kind == loss.Gone && its.backup == c.backup && known
		n.snapshotsKnowVolumes = n.snapshotsKnowVolumes && known
		n.lostBefore = n.lostBefore || len(l.Lives) > 1
	}
	return n
}

// backupKnowsVolume is false if a claim got its retained volume after the backup was taken.
func (r *Report) backupKnowsVolume(c cure) bool {
	for _, p := range r.backups.Records() {
		for _, v := range p.Volumes {
			if p.ID == c.backup.Point && v.Volume == c.volume {
				return true
			}
		}
	}
	return c.volume == ""
}
