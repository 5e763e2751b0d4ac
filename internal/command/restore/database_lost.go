package restore

import (
	"context"

	"bastide/internal/backup/dumps"
	"bastide/internal/backup/loss"
	"bastide/internal/backup/source"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/store"
)

// wishFor returns the data to look for. For a lost database, it skips the restore points that its last restore has
// rolled back, unless the user names one.
func (r *databaseRestore) wishFor(ctx context.Context, s dumps.State) (source.Request, error) {
	wish := r.Wish()
	if r.Named() {
		return wish, nil
	}

	record, err := store.EmptyDatabases{Store: r.bucket}.Read(ctx)
	if err != nil {
		return wish, outcome.CannotTell("could not choose a restore point for "+r.Database, err.Error(),
			advice.Sayf("run the command again, or add --point with an ID from `%s`",
				advice.Bastide("backup", "list", advice.Env)))
	}

	lost := !s.HasContent(r.Database) || record[r.Database] != ""
	if lost {
		wish.After.Databases = record
	}
	return wish, nil
}

// refuseEmptySuccessor lets the user choose if the newest restore point was taken after a loss that is not accepted.
func (r *databaseRestore) refuseEmptySuccessor(ctx context.Context, backups *Catalog, wish source.Request) error {
	last := wish.After.Databases[r.Database]
	if last == "" || last >= r.entry.Point || r.lossIsAccepted(ctx, last) { // IDs sort by time
		return nil
	}

	earlier := advice.Run(advice.Bastide("status", advice.Env), "says where its earlier data is")
	if b, err := backups.Until(last).Database(wish, r.Database); err == nil {
		original := r.entry
		original.Point = b.ID
		earlier = advice.Run(original.Command(), "restores its earlier data")
	}

	return outcome.Refuse("nothing was restored",
		"the database "+r.Database+" was lost and created empty before its newest restore point",
		earlier.And(advice.Sayf("for the data written after the loss, add --point %s instead", r.entry.Point)))
}

// lossIsAccepted reports whether the user has given up the data of a restore point. It is false if the cluster does not
// answer.
func (r *databaseRestore) lossIsAccepted(ctx context.Context, point string) bool {
	v, err := r.env.LocateAndConnect(ctx)
	if err != nil {
		return false
	}

	ctx, cancel := context.WithTimeout(ctx, OptionalReadTimeout)
	defer cancel()
	return loss.Read(ctx, v).HasLetGo(loss.Subject{Name: r.Database}, point)
}
