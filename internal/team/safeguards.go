package team

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"bastide/internal/outcome/advice"
	"bastide/internal/store"
)

const (
	// SafeguardLevel is that of this build. Raise it by one with each safeguard that earlier builds would undo, such as
	// a new default or a new reason to keep a backup. It is not a date or a version, so that backports and local builds
	// compare correctly.
	SafeguardLevel = 2

	// firstLevel is that of an estate without a record.
	firstLevel = 1

	// SafeguardsRecord has its own object, because older builds drop unknown fields when they rewrite team.json.
	SafeguardsRecord = "safeguards.json"
)

// Safeguards says which builds understand all safeguards of an estate.
type Safeguards struct {
	Level int `json:"level"` // the lowest SafeguardLevel that does; 0 if the record is damaged
}

// NeedNewerBuild reports whether this build could undo them.
func (s Safeguards) NeedNewerBuild() bool { return s.Level > SafeguardLevel }

// Damaged reports whether the record names no level.
func (s Safeguards) Damaged() bool { return s.Level < firstLevel }

// Outdated explains NeedNewerBuild.
func (s Safeguards) Outdated() string {
	return fmt.Sprintf("a newer bastide has added safeguards that this one does not know (level %d, and this one has %d)",
		s.Level, SafeguardLevel)
}

// Safeguards reads the record.
func (m *Memory) Safeguards(ctx context.Context) (s Safeguards, _ error) {
	bucket, err := m.Bucket()
	if err != nil {
		return s, err
	}

	ctx, cancel := context.WithTimeout(ctx, readPatience)
	defer cancel()
	text, err := bucket.AlertRecord(ctx, SafeguardsRecord)
	if err != nil {
		return s, err
	}

	if text != nil {
		if json.Unmarshal(text, &s) != nil {
			s.Level = 0
		}
		return s, nil
	}

	switch exists, err := bucket.Exists(ctx); {
	case err != nil:
		return s, err
	case exists:
		return Safeguards{Level: firstLevel}, nil
	}
	return Safeguards{Level: SafeguardLevel}, nil // this build records that when it creates the bucket
}

// RaiseSafeguards records this build's level. The caller holds the lock, and has read a lower one.
func (m *Memory) RaiseSafeguards(ctx context.Context) error {
	bucket, err := m.Bucket()
	if err != nil {
		return err
	}
	return RecordSafeguards(ctx, bucket)
}

// RecordSafeguards writes this build's level into a bucket.
func RecordSafeguards(ctx context.Context, bucket *store.Store) error {
	text, err := json.Marshal(Safeguards{Level: SafeguardLevel})
	if err != nil {
		return err
	}
	return bucket.KeepAlertRecord(ctx, SafeguardsRecord, append(text, '\n'))
}

// ErrNotShown keeps a newer build from deleting what an earlier one has kept, before a plan has listed it.
var ErrNotShown = errors.New(advice.Sayf(
	"this bastide deletes nothing until `%s` has shown its defaults for the estate", advice.Up()).Text)

// CheckPruning returns why this build must not delete backups or kept volumes now.
func (m *Memory) CheckPruning(ctx context.Context) error {
	const what = SafeguardsRecord + " in the estate's bucket says which builds may delete data, and "

	s, err := m.Safeguards(ctx)
	switch {
	case err != nil:
		return fmt.Errorf(what+"was not read (%w); the next run tries again", err)
	case s.Damaged():
		return errors.New(what + advice.Sayf("is damaged; `%s` writes it again", advice.Up()).Text)
	case s.NeedNewerBuild():
		return errors.New(s.Outdated() + "; update bastide")
	case s.Level < SafeguardLevel:
		return ErrNotShown
	}
	return nil
}
