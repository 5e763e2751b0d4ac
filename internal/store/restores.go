package store

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"bastide/internal/outcome"
	"bastide/internal/scaleway/objects"
)

// restoresKey is the object that says which restores are unfinished.
const restoresKey = "restore.json"

// intentLife is how long a later run continues a restore of etcd alone that has not reset a node.
const intentLife = 24 * time.Hour

// Stage says how far a restore has come.
type Stage string

// The stages of a restore.
const (
	Preparing Stage = "preparing" // nothing is replaced yet
	Replacing Stage = "replacing"
	Replaced  Stage = "replaced" // the data is in place, and not proven yet
)

// Restores is the stored format of the record of unfinished restores. Only package restores interprets it.
type Restores struct {
	Intent
	Parts   []PartRestore   `json:"parts,omitempty"`
	Scratch ScratchDatabase `json:"scratch,omitzero"`
}

// ScratchDatabase is where a run tries a dump.
type ScratchDatabase struct {
	Name     string `json:"name"`
	BackupID string `json:"backupId,omitempty"` // which Scaleway may still be loading
}

// PartRestore is the restore of one database or one namespace.
type PartRestore struct {
	Database  PointDatabase `json:"database,omitzero"`
	Namespace string        `json:"namespace,omitempty"`
	Run       string        `json:"run,omitempty"` // that of the cluster's entry, if it is a part of that
	Stage     Stage         `json:"stage"`

	Point    string   `json:"point,omitempty"`
	Snapshot string   `json:"snapshot,omitempty"` // of a namespace's objects
	File     string   `json:"file,omitempty"`     // likewise
	Newest   bool     `json:"newest,omitempty"`   // the user has not named that snapshot
	Only     []string `json:"only,omitempty"`     // its objects that the user has chosen
	NoDigest bool     `json:"noDigest,omitempty"`
	Partial  bool     `json:"partial,omitempty"`
	Replica  bool     `json:"replica,omitempty"` // the source is there
	Rebuild  string   `json:"rebuild,omitempty"` // in this folder of a lost estate
	Undo     string   `json:"undo,omitempty"`    // the point with the database's earlier content

	Claims  []string `json:"claims,omitempty"`  // of the namespace, if only those are restored; Run names their volumes
	As      string   `json:"as,omitempty"`      // the new claim that gets the data
	Volumes []string `json:"volumes,omitempty"` // PersistentVolumes that they get, instead of a point's data

	Permissions map[string]string `json:"permissions,omitempty"` // that users had before, by name
	Emptied     bool              `json:"emptied,omitempty"`     // the earlier content is gone
	Opened      bool              `json:"opened,omitempty"`      // the users have their rights again
	Incomplete  string            `json:"incomplete,omitempty"`  // why the dump did not load whole, which the user accepts
}

// StoredRestores reads the record.
func (s *Store) StoredRestores(ctx context.Context) (r Restores, err error) {
	history := restoresHistory{store: s}
	r, err = history.believed(ctx)
	switch {
	case objects.Is(err, "NoSuchKey") || objects.Is(err, "NoSuchBucket"):
		return r, nil
	case errors.Is(err, errOlderRestore):
		r.Intent = Intent{}
		return r, outcome.CannotTell("cannot continue the restore in "+restoresKey+" in the bucket "+s.Name,
			"an older bastide began it, and did not record its progress",
			"finish it with the binary that began it, or delete that object if nobody began a restore").Because(err)
	case errors.Is(err, errDamaged):
		return Restores{}, outcome.CannotTell("could not read "+restoresKey+" in the bucket "+s.Name,
			"it is not as bastide wrote it",
			"bring its last good version back, or delete it if no restore is unfinished").Because(errDamaged)
	case err != nil:
		return r, s.objects.CannotTell("could not read "+restoresKey+" in the bucket "+s.Name, err)
	}
	return r, nil
}

// changeRestores deletes a record that is left without an entry. It replaces a damaged one.
func (s *Store) changeRestores(ctx context.Context, change func(*Restores)) error {
	r, err := s.StoredRestores(ctx)
	if err != nil && !errors.Is(err, errDamaged) {
		return err
	}
	change(&r)
	text, err := json.Marshal(r)
	if string(text) == "{}" {
		if err = s.erase(ctx, restoresKey, ""); err == nil {
			_ = (&restoresHistory{store: s}).prune(ctx) // the next deletion tries again
		}
	} else if err == nil {
		history := restoresHistory{store: s}
		err = history.write(ctx, append(text, '\n'))
	}
	if err != nil && !objects.Is(err, "NoSuchKey") {
		return s.objects.Failed("could not write "+restoresKey+" to the bucket "+s.Name, err)
	}
	return nil
}

// SetPart replaces the entry of a database or a namespace.
func (s *Store) SetPart(ctx context.Context, p PartRestore) error {
	return s.changeRestores(ctx, func(r *Restores) { r.Parts = append(r.without(p), p) })
}

// RemovePart deletes that entry.
func (s *Store) RemovePart(ctx context.Context, p PartRestore) error {
	return s.changeRestores(ctx, func(r *Restores) { r.Parts = r.without(p) })
}

func (r Restores) without(p PartRestore) []PartRestore {
	return slices.DeleteFunc(r.Parts, func(other PartRestore) bool {
		return other.Database.Name == p.Database.Name && other.Namespace == p.Namespace &&
			slices.Equal(other.Claims, p.Claims)
	})
}

// SetScratch records a scratch database before it is created, and none after it is deleted.
func (s *Store) SetScratch(ctx context.Context, d ScratchDatabase) error {
	return s.changeRestores(ctx, func(r *Restores) { r.Scratch = d })
}
