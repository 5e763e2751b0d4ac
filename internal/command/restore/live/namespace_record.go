package live

import (
	"context"

	"bastide/internal/command/restore/namespace"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/store/restores"
)

// useSourceOf sets the options to the data of an unfinished restore, as its printed command would.
func (s *namespaceSource) useSourceOf(open restores.Entry) {
	s.From = open.From()
	s.Partial = s.Partial || open.Partial
	s.Only = open.Only

	switch {
	case open.File != "":
		s.File = open.File
		s.NoDigest = open.NoDigest
	case open.Snapshot != "":
		s.ID = open.Snapshot
	default:
		s.Point = open.Point
	}
}

// wantsNewest reports whether the user has left the choice of the data to bastide, in this run or in the one that it
// continues. open is the entry of that run, if any.
func (s *namespaceSource) wantsNewest(open restores.Entry) bool {
	continuesNewest := open.Newest && s.Point == "" && s.ID == open.Snapshot
	return !s.Named() || continuesNewest
}

// entry returns the entry with which a later run continues from the same etcd snapshot.
func (s *namespaceSource) entry(r namespace.Restore) restores.Entry {
	from := restores.Source{Snapshot: r.Content.Snapshot, Point: r.Point(), File: s.File, NoDigest: s.NoDigest,
		Replica: s.FromReplica(), Partial: s.Partial, Newest: r.Newest, Only: s.Only}
	if r.FromPoint {
		from.Point = s.Point
		from.Snapshot = ""
	}
	return restores.ForNamespace(s.Namespace, from)
}

// openRecord reads the unfinished restores, and refuses if they forbid this one. With --continue, the entry chooses the
// data.
func (s *namespaceSource) openRecord(ctx context.Context) (restores.Record, error) {
	record, err := s.readRecord(ctx)
	if err != nil {
		return record, err
	}
	if claims := record.ClaimsIn(s.Namespace); claims.Exists() { // a claim that is missing may be reserved
		return record, outcome.Refuse("nothing was restored", "the restore of some claims of "+s.Namespace+" is unfinished",
			advice.Sayf("first finish it with `%s`; if the namespace was deleted, `%s` ends it", claims.Resume(), advice.Up()))
	}
	if err := s.checkContinue(record); err != nil {
		return record, err
	}

	if s.Continue && !s.Named() {
		s.useSourceOf(record.Namespace(s.Namespace))
	}
	return record, nil
}

// readRecord reads the unfinished restores. A restore from a file or from the replica continues without them, because
// the estate's bucket might be lost.
func (s *namespaceSource) readRecord(ctx context.Context) (restores.Record, error) {
	optional := (s.File != "" || s.FromReplica()) && !s.Continue

	record, err := s.cluster.Restores(ctx)
	if err != nil && optional {
		s.cluster.Warn([]string{"not checked: whether another restore of " + s.Namespace + " is unfinished: " + err.Error()})
		return restores.Record{}, nil
	}
	return record, err
}
