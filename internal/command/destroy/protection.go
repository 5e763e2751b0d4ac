package destroy

import (
	"context"
	"slices"

	"bastide/internal/estate"
	"bastide/internal/outcome"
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

// permittedByBucket refuses a file that says nothing itself, if up has protected the estate. Such a file is
// probably an old checkout, or its base was edited for another estate. The protection is for those accidents.
func (s *Destroyer) permittedByBucket(ctx context.Context, d *Teardown) error {
	if s.old != nil {
		return s.permitRetiring(ctx, d)
	}

	buckets, err := s.backupBuckets(ctx, d)
	if err != nil || s.Estate.LiftsProtection() {
		return err
	}

	for _, bucket := range buckets {
		switch protected, err := bucket.Protected(ctx); {
		case err != nil:
			return err
		case protected:
			return outcome.Refuse(s.Estate.Name+" is protected, so nothing was deleted",
				s.Estate.WhyStillProtected(), unprotect(s.Estate))
		}
	}
	return nil
}

// backupBuckets returns the estate's bucket, and those with its backups that the file does not name. It refuses to
// delete one of those as if it were the application's.
func (s *Destroyer) backupBuckets(ctx context.Context, d *Teardown) ([]*store.Store, error) {
	all, err := session.OtherBackupBuckets(ctx, s.Session, d.Before)
	onlyBuckets := slices.Contains(d.data, blueprint.DataBuckets) && !slices.Contains(d.data, blueprint.DataStore)
	if len(all) > 0 && onlyBuckets {
		return nil, outcome.Refuse(outcome.NothingDeleted,
			"--delete-data buckets would delete "+all[0].Name+", which contains backups of the estate",
			"to keep them, write "+all[0].Name+" as store.bucket; to delete all backups, add store to --delete-data")
	}
	if err != nil || !d.Stored {
		return all, err
	}

	named, err := s.Store()
	return append(all, named), err
}

func unprotect(e *estate.Estate) string {
	return "if you mean to delete " + e.Name + ", write protected: false in " + e.File + " and run the command again"
}
