package restores

import (
	"slices"

	"bastide/internal/outcome/advice"
	"bastide/internal/store"
)

// Record has the unfinished restores of an estate.
type Record struct {
	Cluster Entry
	Parts   []Entry
	Scratch store.ScratchDatabase
}

// Unfinished returns the restores that each need a command of their own, with that of the cluster first.
func (r Record) Unfinished() (all []Entry) {
	if r.Cluster.Exists() {
		all = append(all, r.Cluster)
	}

	for _, part := range r.Parts {
		leftBehind := r.Cluster.Reached(Replaced) && !part.Reached(Opened)
		if !part.PartOf(r.Cluster) || leftBehind {
			all = append(all, part)
		}
	}
	return all
}

// Has reports whether the record has an entry for the same part.
func (r Record) Has(part Entry) bool {
	return r.find(func(e Entry) bool { return e.Name() == part.Name() }).Exists()
}

// Database returns the entry of a database.
func (r Record) Database(name string) Entry {
	return r.find(func(e Entry) bool { return e.kind == Database && e.Database.Name == name })
}

// Namespace returns the entry of a whole namespace.
func (r Record) Namespace(name string) Entry {
	return r.find(func(e Entry) bool { return e.kind == Namespace && e.Namespace == name })
}

// ClaimsIn returns an entry that replaces claims in a namespace.
func (r Record) ClaimsIn(namespace string) Entry {
	return r.find(func(e Entry) bool { return e.kind == Claims && e.Namespace == namespace })
}

// Overlapping returns the entry of the same restore of claims, and that of another one which replaces one of them.
func (r Record) Overlapping(wanted Entry) (same, conflicting Entry) {
	for _, e := range r.Parts {
		shared := slices.ContainsFunc(wanted.Claims, func(name string) bool { return e.hasClaim(wanted.Namespace, name) })
		switch {
		case !shared:
		case slices.Equal(e.Claims, wanted.Claims) && e.As == wanted.As:
			same = e
		case e.kind == Claims:
			return same, e
		}
	}
	return same, Entry{}
}

// ReplacesDatabase reports whether a restore may have deleted a database, or taken its users' rights away.
func (r Record) ReplacesDatabase(name string) bool { return r.Database(name).Reached(Replacing) }

// ReplacesClaim reports whether a restore deletes a claim, to create it again with other data.
func (r Record) ReplacesClaim(namespace, claim string) bool {
	return r.find(func(e Entry) bool { return e.kind == Claims && e.hasClaim(namespace, claim) }).Exists()
}

// BringsClaimBack reports whether a restore is about to create a claim that is missing.
func (r Record) BringsClaimBack(namespace, claim string) bool {
	return r.ReplacesClaim(namespace, claim) || r.Namespace(namespace).Exists()
}

// HasFailedDatabase reports whether the restore of a point has left one of its databases closed.
func (r Record) HasFailedDatabase(cluster Entry) bool {
	return r.find(func(e Entry) bool { return e.PartOf(cluster) && !e.Reached(Opened) }).Exists()
}

// MayNeedVolumes reports whether a restore may need volumes and load balancers that no object in the cluster names.
func (r Record) MayNeedVolumes() bool {
	return r.Cluster.Exists() || r.find(func(e Entry) bool { return e.kind != Database }).Exists()
}

// StopsCluster reports whether a restore has stopped the workers or etcd.
func (r Record) StopsCluster(etcdWorks bool) bool {
	return r.Cluster.KeepsWorkersOff() || (r.Cluster.ChoosesData() && !etcdWorks)
}

// BlockingSync returns a restore that has to end before Argo CD syncs again, because some of its data may be missing.
func (r Record) BlockingSync() Entry {
	if r.Cluster.kind == Point && r.Cluster.Reached(Replacing) {
		return r.Cluster
	}
	return r.find(func(e Entry) bool { return e.kind != NewClaim })
}

// Rebuilds reports whether the estate is being built from the copy of a lost one.
func (r Record) Rebuilds() bool { return r.Cluster.Rebuild != "" }

// Needing returns the command that finishes a restore whose source or undo is a point or a snapshot, or nil.
func (r Record) Needing(p store.Point) advice.Command {
	for _, e := range append([]Entry{r.Cluster}, r.Parts...) {
		isSource := e.kind == Rescue || p.ID == e.Point || p.ID == e.Snapshot // a rescue may need any
		if e.Exists() && (isSource || e.IsUndo(p)) {
			return e.Resume()
		}
	}
	return nil
}

func (r Record) find(matches func(Entry) bool) Entry {
	if i := slices.IndexFunc(r.Parts, matches); i >= 0 {
		return r.Parts[i]
	}
	return Entry{}
}
