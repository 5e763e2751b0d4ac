package scaleway

import (
	"context"

	"github.com/scaleway/scaleway-sdk-go/api/block/v1"
	"github.com/scaleway/scaleway-sdk-go/api/instance/v1"
	"github.com/scaleway/scaleway-sdk-go/api/rdb/v1"
	"github.com/scaleway/scaleway-sdk-go/scw"

	"bastide/internal/scaleway/api"
	"bastide/internal/scaleway/resources"
)

// ProbeLoad restores a backup into an existing database without any check, and reports whether the backup ended with
// the status error.
func ProbeLoad(ctx context.Context, r DatabaseRestore) (failed bool, err error) {
	c := r.Cloud
	err = c.resources().OnPostgres(ctx, r.On.Name, r.On.ID, func(ctx context.Context) error {
		return errOf(c.databases.RestoreDatabaseBackup(&rdb.RestoreDatabaseBackupRequest{Region: c.Region,
			DatabaseBackupID: r.BackupID, InstanceID: r.On.ID, DatabaseName: &r.Name}, scw.WithContext(ctx)))
	})
	if err == nil {
		err = api.Sleep(ctx, c.Pace.Settle) // a reading may still show the state before
	}
	if err != nil {
		return false, err
	}
	wait := api.Wait{What: "the database backup " + r.BackupID, To: "be restored", Limit: resources.ForPostgres}
	read := DatabaseBackups{Cloud: c}.read(r.BackupID)
	_, err = api.Until(ctx, c.Caller, wait, read, func(b *rdb.DatabaseBackup) api.Verdict {
		failed = b.Status == rdb.DatabaseBackupStatusError
		return api.Verdict{Done: failed || b.Status == rdb.DatabaseBackupStatusReady, Status: string(b.Status)}
	})
	return failed, err
}

// ProbeDetach attaches a volume to a running Instance, and then stops that and detaches the volume as a restore does.
// It reports whether the Instance still has its hardware.
func ProbeDetach(ctx context.Context, c *Cloud, server Item, volumeID string) (kept bool, err error) {
	c = c.in(scw.Zone(server.Zone))
	err = c.Steady(ctx, resources.ForVolume, func(ctx context.Context) error {
		req := &instance.AttachServerVolumeRequest{Zone: c.Zone, ServerID: server.CloudID, VolumeID: volumeID,
			VolumeType: instance.AttachServerVolumeRequestVolumeTypeSbsVolume}
		return errOf(c.instances.AttachServerVolume(req, scw.WithContext(ctx)))
	})
	if err != nil {
		return false, err
	}
	wait := api.Wait{What: "the volume " + volumeID, To: "be attached", Limit: resources.ForVolume}
	v, err := api.Until(ctx, c.Caller, wait, c.resources().ReadVolume(volumeID), func(v *block.Volume) api.Verdict {
		return api.Verdict{Done: v.Status == block.VolumeStatusInUse && resources.ServerOf(v) != "", Status: string(v.Status)}
	})
	if err != nil {
		return false, err
	}
	writers := Writers{Cloud: c}
	if err := writers.stop(ctx, server); err != nil {
		return false, err
	}
	if err := writers.detach(ctx, v); err != nil {
		return false, err
	}
	s, err := c.resources().ReadServer(server.CloudID)(ctx)
	return err == nil && s.State == standby, err
}
