// Package remains finds what still has the data of a namespace, for backup list --namespace.
//
// Users take an empty result as evidence that the data is erased. So a reading that fails is an error, and whatever
// cannot be shown to be another namespace's is listed as uncertain.
package remains

import (
	"fmt"
	"slices"

	core "k8s.io/api/core/v1"

	"bastide/internal/backup/points"
	"bastide/internal/estate"
	"bastide/internal/scaleway"
	"bastide/internal/store"
)

// Kind says what has the data. The values are in the JSON, so they never change.
type Kind string

// The kinds.
const (
	Point    Kind = "point"
	Copy     Kind = "copy"
	Volume   Kind = "volume"
	Snapshot Kind = "snapshot" // of the storage driver, outside of restore points
	Staged   Kind = "staged"   // a volume's file on its way to or from the replica
	Zone     Kind = "zone"     // that was declared lost
)

// Holder is something that has, or may have, data of the namespace.
type Holder struct {
	Kind    Kind   `json:"kind"`
	ID      string `json:"id"`
	State   string `json:"state,omitempty"`
	Certain bool   `json:"certain"` // false if it may be another namespace's, or empty
	What    string `json:"what"`
}

// Report is the JSON output of backup list --namespace.
type Report struct {
	Estate    string   `json:"estate"`
	Namespace string   `json:"namespace"`
	Volumes   []Holder `json:"volumes"` // with the data of its claims
	Dumps     []Holder `json:"dumps"`   // of the databases that its logins can read
	Notes     []string `json:"notes"`   // on the data that these lists do not cover
}

// facts are all that was read.
type facts struct {
	estate    *estate.Estate
	namespace string

	volumes    []core.PersistentVolume
	contents   []snapshotContent
	atScaleway []scaleway.Item // volumes and snapshots that a storage driver has created
	points     points.List
	copies     []store.PointCopy
	staged     bool
}

func (f facts) report() Report {
	r := Report{Estate: f.estate.Name, Namespace: f.namespace, Notes: f.notes()}
	r.Volumes = append([]Holder{}, slices.Concat(f.inPoints(), f.inCopies(), f.inVolumes(), f.inSnapshots(),
		f.withoutObject(), f.outOfSight())...)
	r.Dumps = append([]Holder{}, f.dumps()...)
	return r
}

// outOfSight names the places whose content cannot be attributed at all.
func (f facts) outOfSight() (all []Holder) {
	if f.staged {
		all = append(all, Holder{Kind: Staged, ID: f.estate.BucketName() + "/" + store.StagingPrefix,
			What: "a volume that a running or stopped copy or restore has left there"})
	}
	for _, zone := range f.estate.Scaleway.LostZones {
		all = append(all, Holder{Kind: Zone, ID: zone, State: "lost", What: "what is left there cannot be listed"})
	}
	return all
}

func (f facts) notes() []string {
	notes := []string{fmt.Sprintf("the objects of %s, including its Secrets, remain in etcd snapshots until those "+
		"expire; each restore point and off-site copy has one too", f.namespace)}

	if len(f.logins()) > 0 {
		notes = append(notes, "the file gives "+f.namespace+" a database login, so its data may also be in the "+
			"database itself, and in Scaleway's own backups of that")
	} else if f.estate.Services.Postgres != nil {
		notes = append(notes, "database dumps are not listed, because the file gives "+f.namespace+" no login now; "+
			"if it had one, the dumps from that time have its data")
	}
	if f.estate.Store.Replica == nil {
		notes = append(notes, "no off-site copies were looked for, because the file does not set store.replica")
	}
	return append(notes, "buckets, the nodes' disks and snapshots made by hand at Scaleway were not searched")
}
