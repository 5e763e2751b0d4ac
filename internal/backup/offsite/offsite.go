// Package offsite copies restore points to the replica, and brings their data back from there.
//
// A copy is the point's snapshot of etcd, an encrypted file for each volume and database, and a record that is written
// last. Volumes pass through the estate's bucket in plain text, and a dump has a link that needs no key. So each run
// deletes both as soon as it can, and also what an earlier one left.
package offsite

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"bastide/internal/backup/points"
	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/session"
	"bastide/internal/store"
)

// Copy is a restore point in the replica. It embeds store.Point.
type Copy = store.PointCopy

// CopyOne is the command that copies a point.
var CopyOne = advice.Bastide("backup", "copy", advice.Env)

// List lists the finished copies, the newest last. One that has lost a part says so in Damaged.
func List(ctx context.Context, replica *store.Store) ([]Copy, error) {
	all, err := store.PointCopies{Store: replica}.List(ctx)
	return slices.DeleteFunc(all, func(c Copy) bool { return c.Unfinished }), err
}

// Summary is a copy as commands print it.
type Summary struct {
	ID        string       `json:"id"`
	Taken     time.Time    `json:"taken"`
	State     points.State `json:"state"`
	Why       string       `json:"why,omitempty"` // it is broken or partial
	Volumes   int          `json:"volumes"`
	Databases int          `json:"databases"`
	Size      int64        `json:"size"` // bytes of its volumes' files and of its dumps
}

func summarize(c Copy) Summary {
	s := Summary{ID: c.ID, Taken: c.Taken, State: points.Whole, Why: c.Damaged, Volumes: len(c.Volumes),
		Databases: len(c.Databases)}
	for _, part := range c.Parts {
		s.Size += part.Size
	}
	switch {
	case c.Unfinished:
		s.State = points.Unfinished
	case c.Damaged != "":
		s.State = points.Broken
	case len(Lacks(c)) > 0:
		s.State = points.Partial
		s.Why = "it lacks " + strings.Join(Lacks(c), ", ")
	}
	return s
}

// StateOf says what a copy is good for.
func StateOf(c Copy) points.State { return summarize(c).State }

// Read lists all copies of an estate, also unfinished ones.
func Read(ctx context.Context, s *session.Session) ([]Summary, error) {
	if s.Estate.Store.Replica == nil {
		return nil, outcome.Refuse("no copy was read", "the file does not set store.replica",
			"add it to the file, or leave out --from")
	}
	replica, err := s.ReplicaStore()
	if err != nil {
		return nil, err
	}
	all, err := store.PointCopies{Store: replica}.List(ctx)
	out := []Summary{}
	for _, c := range all {
		out = append(out, summarize(c))
	}
	return out, err
}

// Unimportable says why Scaleway would not import a volume's file; it is empty for all others.
func Unimportable(v store.PointVolume) string {
	size := estate.Size(v.Size)
	if size >= estate.GB && size <= 1000*estate.GB {
		return ""
	}
	return fmt.Sprintf("the volume of %s has %s, and Scaleway imports only 1 GB to 1 TB", claimOf(v), size)
}

func claimOf(v store.PointVolume) string { return v.Namespace + "/" + v.Claim }
