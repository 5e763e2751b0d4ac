package session

import (
	"context"

	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/scaleway"
	"bastide/internal/store"
	"bastide/internal/store/restores"
)

// FormerBucket finds the bucket that stores the estate's backups, if the file names another one as store.bucket. It
// returns nil otherwise, and makes no call unless the survey has seen a second bucket of that kind.
func (s *Session) FormerBucket(ctx context.Context, v *Survey) (*store.Store, error) {
	others := v.Inventory.OtherStores()
	if len(others) == 0 || s.Pod() != nil { // the maintenance pod gets its file from up
		return nil, nil
	}

	named, err := s.Store()
	if err != nil {
		return nil, err
	}
	if moved, err := s.hasMovedTo(ctx, named, v); err != nil || moved {
		return nil, err
	}

	all, err := OtherBackupBuckets(ctx, s, v.Inventory)
	if err != nil {
		return nil, err
	}
	if len(all) == 0 {
		return nil, nil
	}
	return all[0], nil
}

// OtherBackupBuckets returns the buckets that contain backups of the estate, besides the one that the file names. After
// a killed move or a run from an old checkout, any of them can be the live one. So a command that deletes one has to
// name its backups, and to respect its protection.
func OtherBackupBuckets(ctx context.Context, s *Session, inv *scaleway.Inventory) (all []*store.Store, err error) {
	for _, name := range inv.OtherStores() {
		named, err := s.Store()
		if err != nil {
			return nil, err
		}

		other := named.Renamed(name)
		hasBackups, err := other.HasBackups(ctx)
		if err != nil {
			return nil, err
		}
		if hasBackups {
			all = append(all, other)
		}
	}
	return all, nil
}

// hasMovedTo reports whether the estate uses the file's bucket already, or is being rebuilt in it. That the bucket
// exists is not enough for up, because any command that takes the lock creates it.
func (s *Session) hasMovedTo(ctx context.Context, named *store.Store, v *Survey) (bool, error) {
	restoring := v.Request.Recovery != nil
	if restoring && !v.Inventory.HasServers() {
		return true, nil
	}

	exists, err := named.Exists(ctx)
	if err != nil {
		return exists, err
	}
	if !exists || restoring {
		return exists, nil
	}

	applied, err := s.Memory.LastApplied(ctx)
	if err != nil {
		return false, err
	}
	if applied.File != "" {
		return true, nil
	}

	record, err := restores.Read(ctx, named)
	return record.Cluster.Exists(), err
}

// RefuseNewBucket refuses a file whose store.bucket hides the estate's backups. With it, all restore points would look
// broken, and their bucket like a leftover. move tells the user how to change the name anyway.
func (s *Session) RefuseNewBucket(ctx context.Context, v *Survey, move advice.Advice) error {
	former, err := s.FormerBucket(ctx, v)
	if err != nil {
		return err
	}
	if former == nil {
		return nil
	}

	return outcome.Refuse("the file changes store.bucket from "+former.Name+" to "+s.Estate.BucketName(),
		former.Name+" has the estate's backups, and bastide can neither move them nor use them with the new name",
		advice.Say("to keep them, write "+former.Name+" as store.bucket").And(move))
}

// AskPlanToMove is the advice of RefuseNewBucket for commands that judge the estate, and must advise no deletion.
var AskPlanToMove = advice.Sayf("if you need the new name, `%s` says how", advice.Bastide("plan", advice.Env))
