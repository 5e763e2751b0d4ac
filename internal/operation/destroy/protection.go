package destroy

import (
	"context"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/plan/blueprint"
	"bastide/internal/session"
	"bastide/internal/store"
)

// Permitted refuses a file that protects its estate, or may do so. It makes no call.
func Permitted(e *estate.Estate) error {
	switch {
	case e.ProtectionUnread != nil:
		return outcome.Refuse(e.Name+" may be protected, so nothing was deleted", "", "").Because(e.ProtectionUnread)
	case e.IsProtected():
		return outcome.Refuse(e.Name+" is protected, so nothing was deleted",
			e.File+", or a file that it extends, says protected: true", unprotect(e))
	}
	return nil
}

// permittedByBucket refuses a file that says nothing, if up has protected the estate. Such a file is
// probably an old checkout, which is the accident that the protection is for.
func (s *Destroyer) permittedByBucket(ctx context.Context, d *Teardown) error {
	if s.old != nil {
		return s.permitRetiring(ctx, d)
	}

	bucket, err := s.recordingBucket(ctx, d)
	if bucket == nil || s.Estate.Protected != nil {
		return err
	}
	if protected, err := bucket.Protected(ctx); err != nil || !protected {
		return err
	}
	return outcome.Refuse(s.Estate.Name+" is protected, so nothing was deleted",
		"an earlier up had protected: true, and "+s.Estate.File+" lacks the field, so it may be out of date",
		unprotect(s.Estate))
}

// recordingBucket returns the bucket with the estate's backups and protection, even if the file names another; nil if
// there is none. It refuses to delete such a bucket as if it were one of the application's.
func (s *Destroyer) recordingBucket(ctx context.Context, d *Teardown) (*store.Store, error) {
	v := &session.Survey{Inventory: d.Before}
	if slices.Contains(d.data, blueprint.DataBuckets) && !slices.Contains(d.data, blueprint.DataStore) {
		if err := s.RefuseNewBucket(ctx, v, advice.Say("to delete them too, add store to --delete-data")); err != nil {
			return nil, err
		}
	}

	former, err := s.FormerBucket(ctx, v)
	if former != nil || err != nil || !d.Stored {
		return former, err
	}
	return s.Store()
}

func unprotect(e *estate.Estate) string {
	return "if you mean to delete " + e.Name + ", write protected: false in " + e.File + " and run the command again"
}
