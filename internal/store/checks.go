package store

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"bastide/internal/scaleway/objects"
)

// checksPrefix is where the verdicts on points and copies are. A point's own record has none, because its age counts.
const checksPrefix = "checks/"

// Checked says what a record of checks is about.
type Checked string

// Each has an object of its own, so that two runs can check one each.
const (
	CheckedPoints Checked = "points"
	CheckedCopies Checked = "copies"
)

func (c Checked) key() string { return checksPrefix + string(c) + ".json" }

// Check is one finished check of a point or a copy.
type Check struct {
	Point string    `json:"point"`
	Taken time.Time `json:"taken"` // of that point
	At    time.Time `json:"at"`
	Why   string    `json:"why,omitempty"` // it did not pass
}

// Checks is what the estate's bucket remembers of them.
type Checks struct {
	Last    Check     `json:"last,omitzero"`
	Passed  Check     `json:"passed,omitzero"`
	Failed  Check     `json:"failed,omitzero"`  // until that point or a newer one passes
	Aborted time.Time `json:"aborted,omitzero"` // when a check after the last one ended without a verdict
}

// Checks reads a record. A damaged one counts as none, so that the next check replaces it.
func (s *Store) Checks(ctx context.Context, of Checked) (c Checks, err error) {
	o, err := s.get(ctx, of.key())
	switch {
	case objects.Is(err, "NoSuchKey", "NoSuchBucket"), errors.Is(err, errDamaged),
		err == nil && json.Unmarshal(o.body, &c) != nil:
		return Checks{}, nil
	case err != nil:
		return c, s.objects.CannotTell("could not read "+of.key()+" in the bucket "+s.Name, err)
	}
	return c, nil
}

// KeepChecks replaces a record.
func (s *Store) KeepChecks(ctx context.Context, of Checked, c Checks) error {
	text, err := json.MarshalIndent(c, "", "  ")
	if err != nil {
		return err
	}
	return s.overwrite(ctx, of.key(), append(text, '\n'), keptVersions)
}
