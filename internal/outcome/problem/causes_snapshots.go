package problem

import "bastide/internal/outcome/advice"

// Snapshots of etcd, restore points, and the size of etcd's database.
var (
	BackupLate = define(Entry{
		Name:     "backup-late",
		Topic:    OfSnapshots,
		Severity: Warning,
		Meaning:  "The cluster's job has written no usable snapshot of etcd for twice `backup.etcd.every`.",
		Do: advice.Sayf("Look at the job's pods with the command of the message. `%s` takes a snapshot at once.",
			advice.Bastide("etcd", "snapshot", advice.Env)),
	})

	BackupUnread = define(Entry{
		Name:     "backup-unread",
		Topic:    OfSnapshots,
		Severity: Warning,
		Meaning:  "bastide could not list the snapshots of etcd in the estate's bucket.",
		Do: advice.Sayf("Run `%s` to see the error. Check the rights of the API key, and the bucket policy.",
			advice.Bastide("etcd", "list", advice.Env)),
	})

	SnapshotBad = define(Entry{
		Name:     "snapshot-bad",
		Topic:    OfSnapshots,
		Severity: Warning,
		Meaning:  "The newest snapshot of etcd cannot be decrypted or opened.",
		Do: advice.Sayf("Run `%s`, which tries again. If the secrets bundle has changed, give this machine the new one.",
			advice.Bastide("etcd", "check", advice.Env, "ID")),
	})

	SnapshotUnchecked = define(Entry{
		Name:     "snapshot-unchecked",
		Topic:    OfSnapshots,
		Severity: Info,
		Meaning:  "No snapshot of etcd was checked in the last seven days.",
		Do: advice.Sayf("Run `%s`, or set `maintenance.snapshots`.",
			advice.Bastide("etcd", "check", advice.Env)),
	})

	ReplicaBehind = define(Entry{
		Name:     "replica-behind",
		Topic:    OfSnapshots,
		Severity: Warning,
		Meaning:  "The replica lacks the newest good snapshot of etcd, or cannot be read.",
		Do: advice.Sayf("Run `%s`, which copies a snapshot or says why it cannot.",
			advice.Bastide("etcd", "check", advice.Env)),
	})

	PointLate = define(Entry{
		Name:     "point-late",
		Topic:    OfSnapshots,
		Severity: Warning,
		Meaning:  "The cluster has had volumes, and no new restore point, for twice `backup.points.every`.",
		Do: advice.Sayf("Let `%s` run regularly, with an admin's keys. `%s` takes a point at once.",
			advice.Bastide("maintain", advice.Env), advice.Bastide("backup", "create", advice.Env)),
	})

	PointPartial = define(Entry{
		Name:     "point-partial",
		Topic:    OfSnapshots,
		Severity: Warning,
		Meaning:  "The newest restore point lacks a volume whose snapshot failed.",
		Do: advice.Sayf("Correct what the message names, or "+
			"[leave the claim out](backup.md#what-a-restore-point-has). Then run `%s`.",
			advice.Bastide("backup", "create", advice.Env)),
	})

	PointBroken = define(Entry{
		Name:     "point-broken",
		Topic:    OfSnapshots,
		Severity: Warning,
		Meaning:  "A restore point has lost a part: its record, its snapshot of etcd, or the snapshot of a volume.",
		Do: advice.Sayf("Take a new point. If you do not need the rest of the broken one, run `%s`.",
			advice.Bastide("backup", "delete", advice.Env, "ID")),
	})

	CopyLate = define(Entry{
		Name:     "copy-late",
		Topic:    OfSnapshots,
		Severity: Warning,
		Meaning:  "The replica has missed two off-site copies of restore points, or its newest copy has lost a part.",
		Do: advice.Sayf("Run `%s`, which copies a point or says why it cannot.",
			advice.Bastide("backup", "copy", advice.Env)),
	})

	BackupCheckFailed = define(Entry{
		Name:     "backup-check-failed",
		Topic:    OfSnapshots,
		Severity: Warning,
		Meaning: "A restore point or an off-site copy has failed its check, and neither it nor " +
			"a newer one has passed since.",
		Do: advice.Sayf("Correct the cause, and take a new point or copy. Then run `%s`, for a copy with `--from replica`.",
			advice.Bastide("backup", "check", advice.Env)),
	})

	BackupCheckLate = define(Entry{
		Name:     "backup-check-late",
		Topic:    OfSnapshots,
		Severity: Warning,
		Meaning: "No restore point has passed a check for twice `backup.points.check`, or no off-site copy " +
			"for twice `backup.copies.check`.",
		Do: advice.Sayf("Let `%s` run regularly, with an admin's keys. `%s` checks a point at once, or says why it cannot.",
			advice.Bastide("maintain", advice.Env), advice.Bastide("backup", "check", advice.Env)),
	})

	EtcdSpace = define(Entry{
		Name:     "etcd-space",
		Topic:    OfSnapshots,
		Severity: Warning,
		Meaning:  "etcd's database has reached 80 % of its quota.",
		Do: advice.Sayf("If much of the database is free, run `%s`. Otherwise raise `kubernetes.etcd.quota`, and run "+
			"`%s`, before [etcd is full](troubleshoot.md#etcd-is-full).",
			advice.Bastide("etcd", "defrag", advice.Env),
			advice.Up()),
	})

	EtcdFragmented = define(Entry{
		Name:     "etcd-fragmented",
		Topic:    OfSnapshots,
		Severity: Info,
		Meaning:  "More than half of a member's database is unused.",
		Do: advice.Sayf("Run `%s`, or set `maintenance.defragment`.",
			advice.Bastide("etcd", "defrag", advice.Env)),
	})
)
