package scaleway

import (
	"context"
	"strings"
	"time"

	"github.com/scaleway/scaleway-sdk-go/api/rdb/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"
)

// DatabaseTwins are second backups of the databases of points, which exist to be exported and then deleted.
//
// An exported backup shows its link for a day to every key that may list backups, and no call withdraws a link. So
// bastide never exports the backup that a point needs.
type DatabaseTwins struct{ Cloud *Cloud }

// Twin is one of them. Only List returns one, so no caller can export or delete another backup as a twin.
type Twin struct {
	Point    time.Time
	Database string
	Spent    bool // it has failed, or its export has begun

	item Item
}

const twinInfix = "-twin-"

func (t DatabaseTwins) prefix() string { return t.Cloud.estate.Name + twinInfix }

// parse reads the name of a twin. One that was taken later than its point is a backup of a scratch database.
func (t DatabaseTwins) parse(backup *rdb.DatabaseBackup) (twin Twin, ours bool) {
	rest, ours := strings.CutPrefix(backup.Name, t.prefix())
	if !ours || len(rest) < len(backupStamp) {
		return twin, false
	}
	point, err := time.Parse(backupStamp, rest[:len(backupStamp)])
	database, named := strings.CutPrefix(rest[len(backupStamp):], "-")
	spent := orZero(backup.DownloadURL) != "" || backup.Status == rdb.DatabaseBackupStatusExporting ||
		backup.Status == rdb.DatabaseBackupStatusError
	return Twin{Point: point, Database: database, Spent: spent, item: backupItem(backup, point)},
		err == nil && named && (database == backup.DatabaseName || IsScratch(backup.DatabaseName))
}

// List lists the estate's twins.
func (t DatabaseTwins) List(ctx context.Context) (twins []Twin, err error) {
	all, err := DatabaseBackups(t).inProject(ctx)
	for _, backup := range all {
		if twin, ours := t.parse(backup); ours && !api.Leaving(twin.item.Status) {
			twins = append(twins, twin)
		}
	}
	return twins, err
}

// Take gives a point's database a twin with the content of the database from, and returns when that is ready.
func (t DatabaseTwins) Take(ctx context.Context, on DatabaseInstance, database, from string, point time.Time) error {
	_, _, err := DatabaseBackups(t).create(ctx, on, from, t.prefix()+point.UTC().Format(backupStamp)+"-"+database)
	return err
}

// Delete returns when a twin is gone.
func (t DatabaseTwins) Delete(ctx context.Context, twin Twin) error {
	return DatabaseBackups(t).delete(ctx, twin.item)
}

// Link exports a twin, and returns the address of its dump. The address is a secret: it needs no API key.
func (t DatabaseTwins) Link(ctx context.Context, twin Twin) (string, error) {
	b := DatabaseBackups(t)
	c := t.Cloud
	id := twin.item.CloudID
	linked := func(backup *rdb.DatabaseBackup) bool {
		until := backup.DownloadURLExpiresAt
		return orZero(backup.DownloadURL) != "" && (until == nil || time.Until(*until) > 0)
	}
	if _, err := b.ready(ctx, id); err != nil {
		return "", err
	}
	err := c.Steady(ctx, resources.ForPostgres, func(ctx context.Context) error {
		req := &rdb.ExportDatabaseBackupRequest{Region: c.Region, DatabaseBackupID: id}
		return errOf(c.databases.ExportDatabaseBackup(req, scw.WithContext(ctx)))
	})
	if err != nil {
		return "", c.Failed("could not export the database backup "+id, err)
	}
	busy := time.Now()
	wait := api.Wait{What: "the database backup " + id, To: "finish its export", Limit: forDump}
	backup, err := api.Until(ctx, c.Caller, wait, b.read(id), func(backup *rdb.DatabaseBackup) api.Verdict {
		v := resources.Verdict(backup.Status, rdb.DatabaseBackupStatusReady)
		if !v.Done {
			busy = time.Now()
		}
		v.Done = v.Done && linked(backup)
		if !v.Done && time.Since(busy) > forExportFile {
			v.Failed = "Scaleway gives no link to its dump"
		}
		return v
	})
	if err != nil {
		return "", err
	}
	return *backup.DownloadURL, nil
}
