package estate

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// Backup is what the cluster saves regularly.
type Backup struct {
	// `false` switches off all backups, whatever the other fields say.
	Enabled *bool `yaml:"enabled" estate:"default=true"`
	// Encrypted etcd snapshots in the cluster's bucket.
	Etcd EtcdBackup `yaml:"etcd"`
	// Lets `maintain` and `backup create` take restore points that include volume data. Default: on with
	// `addons.storage`.
	Volumes bool `yaml:"volumes"`
	// Includes a dump of each database in `services.postgres.databases` in restore points, so that bastide can restore
	// it. Scaleway's automatic backups are separate, in `services.postgres.backup`. Default: on with a database of up
	// to 585 GB.
	Postgres bool `yaml:"postgres"`
	// The schedule and retention of restore points.
	Points Points `yaml:"points"`
	// Lets `maintain` and `backup copy` copy restore points to the off-site bucket, `store.replica`.
	Copies *Copies `yaml:"copies"`
	// Makes a cluster restore keep your charts and manifests as they are in the backup. Default: `true`.
	HoldAddOns bool `yaml:"holdAddOns"`
}

// Copies says how often bastide maintain copies a restore point to the replica, and how many copies stay.
type Copies struct {
	// The interval between off-site copies.
	Every string `yaml:"every" estate:"default=24h"`
	// How many of the newest off-site copies to keep. Each contains all data.
	Keep int `yaml:"keep" estate:"default=2"`
	// For how many days to keep the first off-site copy of each day. Default: `0`.
	Daily int `yaml:"daily"`
	// For how many weeks to keep the first off-site copy of each week. Default: `0`.
	Weekly int `yaml:"weekly"`
	// The interval at which `maintain` checks the newest off-site copy. Default: no checks.
	Check string `yaml:"check"`
}

// Period is the time between two copies.
func (c Copies) Period() time.Duration {
	d, _ := time.ParseDuration(c.Every) // it was checked
	return d
}

// CopiesPoints says whether the file asks for copies of restore points in the replica.
func (e *Estate) CopiesPoints() bool {
	return e.TakesPoints() && e.Backup.Copies != nil && e.Store.Replica != nil
}

// CopyPeriod is the time between two copies of a file that asks for them. Each needs a new point.
func (b Backup) CopyPeriod() time.Duration { return max(b.Copies.Period(), b.Points.Period()) }

// Points says when bastide maintain takes restore points, and how many stay.
type Points struct {
	// The interval between restore points.
	Every string `yaml:"every" estate:"default=24h"`
	// How many of the newest whole restore points to keep. Each costs a third of the price of its volumes.
	Keep int `yaml:"keep" estate:"default=3"`
	// For how many days to keep the first restore point of each day. Default: `4`.
	Daily int `yaml:"daily"`
	// For how many weeks to keep the first restore point of each week. Default: `3`.
	Weekly int `yaml:"weekly"`
	// The interval at which `maintain` checks the newest restore point. Default: no checks.
	Check string `yaml:"check"`
}

// Period is the time between two points.
func (p Points) Period() time.Duration {
	d, _ := time.ParseDuration(p.Every) // it was checked
	return d
}

// TakesPoints says whether the file asks for restore points.
func (e *Estate) TakesPoints() bool { return e.Backup != nil && e.Backup.Volumes || e.DumpsDatabases() }

// DumpsDatabases says whether restore points have the managed databases.
func (e *Estate) DumpsDatabases() bool {
	return e.Backup != nil && e.Backup.Postgres && e.Services.Postgres != nil
}

// LargestDumped is the largest volume of a database instance of which Scaleway takes logical backups.
const LargestDumped = 585 * GB

// canBeDumped reports whether restore points can have the databases of an instance, which may be nil.
func (p *Postgres) canBeDumped() bool {
	return p != nil && len(p.Databases) > 0 && p.Volume.Size <= LargestDumped
}

// HoldsAddOns reports whether a rollback keeps the applications as its backup has them, unless a flag says otherwise.
func (e *Estate) HoldsAddOns() bool { return e.Backup == nil || e.Backup.HoldAddOns }

// UndumpedDatabases says why restore points cannot have the databases that the file wants in them.
func (e *Estate) UndumpedDatabases() []string {
	switch p := e.Services.Postgres; {
	case !e.DumpsDatabases():
	case len(p.Databases) == 0:
		return []string{"restore points have no database, because services.postgres.databases names none"}
	case p.Volume.Size > LargestDumped:
		return []string{fmt.Sprintf("restore points cannot have %s: Scaleway takes no logical backup of a volume above %s, "+
			"and services.postgres.volume.size is %s; remove backup.postgres, and rely on services.postgres.backup",
			strings.Join(p.Databases, ", "), LargestDumped, p.Volume.Size)}
	}
	return nil
}

// EtcdBackup lets the cluster take encrypted snapshots of etcd, into the estate's bucket.
type EtcdBackup struct {
	// The interval between etcd snapshots.
	Every string `yaml:"every" estate:"default=6h"`
	// The retention of etcd snapshots.
	Keep KeepSnapshots `yaml:"keep"`
	// The Secret Manager secret that stores the API key for uploading etcd snapshots. Default: `NAME-backup`.
	Key string `yaml:"key"`
}

// KeepSnapshots says which snapshots stay. bastide deletes the others when it takes or checks one.
type KeepSnapshots struct {
	// How many of the newest etcd snapshots to keep. Scheduled and on-demand snapshots are counted separately.
	Last int `yaml:"last" estate:"default=8"`
	// For how many days to keep one etcd snapshot a day.
	Daily int `yaml:"daily" estate:"default=7"`
	// For how many weeks to keep one etcd snapshot a week.
	Weekly int `yaml:"weekly" estate:"default=4"`
}

// BackupName is the add-on that takes snapshots.
const BackupName = "backup"

// backupPeriods divide a day, so that the times are the same each day.
var backupPeriods = []string{"1h", "2h", "3h", "4h", "6h", "8h", "12h", "24h"}

var copyPeriods = slices.Concat(backupPeriods, []string{"48h", "72h", "168h"})

// mostSnapshots bounds how many snapshots of a kind stay.
const mostSnapshots = 1000

// Period is the time between two snapshots.
func (b EtcdBackup) Period() time.Duration {
	d, _ := time.ParseDuration(b.Every) // it was checked
	return d
}

func (s *source) validateBackup(b *Backup) {
	if b == nil {
		return
	}
	s.validatePeriod("backup.etcd.every", b.Etcd.Every, backupPeriods, "the times have to be the same each day")
	s.validatePeriod("backup.points.every", b.Points.Every, backupPeriods,
		"points have the same periods as snapshots of etcd")
	s.between("backup.points.keep", b.Points.Keep, 1, mostSnapshots, "bastide keeps at least one whole point",
		"write a number from 1 to 1000")
	s.validateTiers("backup.points", b.Points.Retention())
	keep := b.Etcd.Keep
	for path, n := range map[string]int{"last": keep.Last, "daily": keep.Daily, "weekly": keep.Weekly} {
		s.between("backup.etcd.keep."+path, n, 1, mostSnapshots, "bastide keeps at least one snapshot of each kind", "write a number from 1 to 1000")
	}
}

func (s *source) validateCopies(e *Estate) {
	if e.Backup == nil || e.Backup.Copies == nil {
		return
	}
	const path = "backup.copies"
	s.validatePeriod(path+".every", e.Backup.Copies.Every, copyPeriods, "copies are an hour to a week apart")
	s.between(path+".keep", e.Backup.Copies.Keep, 1, mostSnapshots, "bastide keeps at least one copy",
		"write a number from 1 to 1000")
	s.validateTiers(path, e.Backup.Copies.Retention())
	switch {
	case e.Store.Replica == nil:
		s.refuse(path, "needs store.replica", "the copies go there", "add store.replica, or remove backup.copies")
	case !e.TakesPoints():
		s.refuse(path, "has nothing to copy", "the file asks for no restore points", "set backup.volumes to true")
	}
}

// validatePeriod guesses no similar spelling, because 4h is nothing like 48h. The longest known period is the last.
func (s *source) validatePeriod(path, every string, known []string, why string) {
	longest := known[len(known)-1]
	limit, _ := time.ParseDuration(longest)
	switch written, _ := time.ParseDuration(every); {
	case every == "" || slices.Contains(known, every):
	case wholeNumber.MatchString(every):
		s.refuse(path, quoted(every)+" has no unit", "it could mean hours, minutes or seconds", "write "+oneOfText(known))
	case written > limit:
		s.refuse(path, quoted(every)+" is too long", "the longest period is "+longest, "write "+oneOfText(known))
	default:
		s.refuse(path, quoted(every)+" is not known", why, "write "+oneOfText(known))
	}
}

// backupKey is the secret with the API key of the add-on.
func (e *Estate) backupKey() string { return cmp.Or(e.Backup.Etcd.Key, e.Name+"-"+BackupName) }

// KeepsCopies says whether up copies the secrets bundle to the estate's bucket. No snapshot can be restored
// without the bundle, so a file that asks for backups asks for that, too.
func (e *Estate) KeepsCopies() bool { return e.Store.Replica != nil || e.Backup != nil }
