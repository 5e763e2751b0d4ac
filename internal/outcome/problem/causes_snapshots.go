package problem

import "bastide/internal/outcome/advice"

// Snapshots of etcd, and the size of its database.
var (
	BackupLate = define(Entry{
		Name:     "backup-late",
		Topic:    OfSnapshots,
		Severity: Warning,
		Meaning:  "The cluster's job has written no usable snapshot for twice `backup.etcd.every`.",
		Do: advice.Sayf("Look at the job's pods with the command of the message. `%s` takes a snapshot at once.",
			advice.Bastide("etcd", "snapshot", advice.Env)),
	})

	BackupUnread = define(Entry{
		Name:     "backup-unread",
		Topic:    OfSnapshots,
		Severity: Warning,
		Meaning:  "bastide could not list the snapshots in the estate's bucket.",
		Do: advice.Sayf("Run `%s` to see the error. Check the rights of the API key, and the bucket policy.",
			advice.Bastide("etcd", "list", advice.Env)),
	})

	SnapshotBad = define(Entry{
		Name:     "snapshot-bad",
		Topic:    OfSnapshots,
		Severity: Warning,
		Meaning:  "The newest snapshot cannot be decrypted or opened.",
		Do: advice.Sayf("Run `%s`, which tries again. If the secrets bundle has changed, give this machine the new one.",
			advice.Bastide("etcd", "check", advice.Env, "ID")),
	})

	SnapshotUnchecked = define(Entry{
		Name:     "snapshot-unchecked",
		Topic:    OfSnapshots,
		Severity: Info,
		Meaning:  "No snapshot was checked in the last seven days.",
		Do: advice.Sayf("Run `%s`, or set `maintenance.snapshots`.",
			advice.Bastide("etcd", "check", advice.Env)),
	})

	ReplicaBehind = define(Entry{
		Name:     "replica-behind",
		Topic:    OfSnapshots,
		Severity: Warning,
		Meaning:  "The replica lacks the newest good snapshot, or cannot be read.",
		Do: advice.Sayf("Run `%s`, which copies a snapshot or says why it cannot.",
			advice.Bastide("etcd", "check", advice.Env)),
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
