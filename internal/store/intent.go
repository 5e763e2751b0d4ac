package store

import (
	"context"
	"fmt"
	"slices"
	"time"
)

// Intent is what a restore of the cluster set out to do. The cluster alone does not show it to the next run.
type Intent struct {
	Newest   bool   `json:"newest,omitempty"` // it wanted the newest data; otherwise the rest names the data
	Snapshot string `json:"snapshot,omitempty"`
	From     string `json:"from,omitempty"`
	File     string `json:"file,omitempty"`
	Token    string `json:"token,omitempty"` // the restored etcd has it too
	Stage    Stage  `json:"stage,omitempty"`

	HoldAddOns bool `json:"holdAddOns,omitempty"`

	Point PointRestore `json:"point,omitzero"` // the snapshot is that of a point, whose other parts come back too
}

// PointRestore is how far the restore of a point has come.
type PointRestore struct {
	Run     string `json:"run"`               // it makes the names of the new volumes
	Tried   bool   `json:"tried,omitempty"`   // the dumps have passed their trial, or are skipped
	Skipped string `json:"skipped,omitempty"` // databases whose dumps failed it, joined by commas
	Stop    string `json:"stop,omitempty"`    // it changes each time that workers are stopped
	Undo    string `json:"undo,omitempty"`    // the point with the state before the restore
	Saved   bool   `json:"saved,omitempty"`   // that point is proven, or the user does without the proof
	Doubt   string `json:"doubt,omitempty"`   // why that point may not bring all of it back
	Early   bool   `json:"early,omitempty"`   // pods on the control plane have run since that point
	Loaded  bool   `json:"loaded,omitempty"`  // each database has the point's data, or an entry that says otherwise
	Partial bool   `json:"partial,omitempty"` // the user accepts a partial point
	Rebuild string `json:"rebuild,omitempty"` // the lost estate's folder in the replica
}

// OfPoint says that a whole point is restored. Such an intent does not expire, because etcd alone would not fit the
// other data.
func (i Intent) OfPoint() bool { return i.Point.Run != "" }

// after is the intent at an age; empty if it has expired.
func (i Intent) after(age time.Duration) Intent {
	mayHaveReset := i.Stage == Replacing || i.Stage == Replaced
	if age > intentLife && !i.OfPoint() && !mayHaveReset {
		return Intent{}
	}
	return i
}

// errOlderRestore counts as damage, so a restore of a named etcd snapshot can still replace the entry.
var errOlderRestore = fmt.Errorf("an older bastide began the restore: %w", errDamaged)

// checkRelease fails for an entry of format 4 or earlier, which does not say how far its restore has come.
func (i Intent) checkRelease() error {
	if i.String() != "" && i.Token == "" && i.Stage == "" {
		return errOlderRestore
	}
	return nil
}

// String names the data; empty without an intent.
func (i Intent) String() string {
	switch {
	case i.Newest:
		return "the newest data that is left"
	case i.File != "":
		return "the file " + i.File
	case i.OfPoint():
		return "the point " + i.Snapshot
	case i.Snapshot != "":
		return "the snapshot " + i.Snapshot
	}
	return ""
}

// SetIntent replaces the cluster's entry. An empty intent deletes it, with those of its databases that are done.
func (s *Store) SetIntent(ctx context.Context, i Intent) error {
	return s.changeRestores(ctx, func(r *Restores) {
		if i == (Intent{}) {
			r.Parts = slices.DeleteFunc(r.Parts, func(p PartRestore) bool { return p.Opened && p.Run == r.Point.Run })
		}
		r.Intent = i
	})
}
