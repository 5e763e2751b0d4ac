package store

import (
	"context"
	"encoding/json"
	"errors"

	"bastide/internal/outcome"
	"bastide/internal/scaleway/objects"
)

// emptyDatabasesKey lies beside the verdicts on points, which readers may read too.
const emptyDatabasesKey = checksPrefix + "empty-databases.json"

// EmptyDatabases is the record of the lost databases that up has created again. A database has no ID at Scaleway, so
// nothing else tells it from its predecessor. The record also notes the last restore of each database; see
// [RestoreNoteKey].
type EmptyDatabases struct{ Store *Store }

// Read returns the ID of the last point before each loss, by the name of the database.
func (e EmptyDatabases) Read(ctx context.Context) (map[string]string, error) {
	what := "could not read " + emptyDatabasesKey + " in the bucket " + e.Store.Name
	var last map[string]string
	o, err := e.Store.get(ctx, emptyDatabasesKey)
	if err == nil && json.Unmarshal(o.body, &last) != nil {
		err = errDamaged
	}
	switch {
	case errors.Is(err, errDamaged):
		return nil, outcome.CannotTell(what, "it is not as bastide wrote it",
			"bring its last good version back, or delete it if no database is lost").Because(errDamaged)
	case err != nil && !objects.Is(err, "NoSuchKey", "NoSuchBucket"):
		return nil, e.Store.objects.CannotTell(what, err)
	}
	return last, nil
}

// Add records a loss, before the database is created.
func (e EmptyDatabases) Add(ctx context.Context, database, lastPoint string) error {
	last, err := e.Read(ctx)
	if err != nil {
		return err
	}
	if last == nil {
		last = map[string]string{}
	}
	last[database] = lastPoint
	return e.write(ctx, last)
}

// Remove ends the entry of a restored database, if it has one. A damaged record does not hold up a restore.
func (e EmptyDatabases) Remove(ctx context.Context, database string) error {
	last, err := e.Read(ctx)
	if errors.Is(err, errDamaged) {
		return nil
	}
	if last[database] == "" {
		return err
	}
	delete(last, database)
	delete(last, InstanceNoteKey(database))
	return e.write(ctx, last)
}

// RestoreNoteKey returns the key of the note on a database's last restore. No database has such a name, so older
// releases ignore the note, and keep it.
func RestoreNoteKey(database string) string { return "restored/" + database }

// InstanceNoteKey returns the key of the note on the instance with which a database was lost, if it was.
func InstanceNoteKey(database string) string { return "instance/" + database }

// NoteRestore records where a database has got its data. A damaged record does not hold up a restore.
func (e EmptyDatabases) NoteRestore(ctx context.Context, database, note string) error {
	if err := e.Add(ctx, RestoreNoteKey(database), note); !errors.Is(err, errDamaged) {
		return err
	}
	return nil
}

func (e EmptyDatabases) write(ctx context.Context, last map[string]string) error {
	text, err := json.Marshal(last)
	if err != nil {
		return err
	}
	return e.Store.overwrite(ctx, emptyDatabasesKey, append(text, '\n'), keptVersions)
}

// LostBefore returns the last point before the database was lost, if the given point is newer than that one. Otherwise
// it returns "".
func (e EmptyDatabases) LostBefore(ctx context.Context, database, point string) (string, error) {
	emptied, err := e.Read(ctx)
	if err != nil && !errors.Is(err, errDamaged) {
		return "", err
	}

	if last := emptied[database]; last < point { // IDs sort by time
		return last, nil
	}
	return "", nil
}
