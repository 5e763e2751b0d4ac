package restore

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	core "k8s.io/api/core/v1"

	"bastide/internal/backup"
	"bastide/internal/backup/loss"
	"bastide/internal/command/restore/syncpause"
	"bastide/internal/estate"
	"bastide/internal/outcome"
	"bastide/internal/outcome/words"
	"bastide/internal/talos"
	"bastide/internal/talos/config"
	"bastide/internal/talos/snapshot"
)

func (c cluster) Prepare(d *Data, token string) error {
	e := c.Estate
	// The Secrets of another estate could not be decrypted, and its nodes are others.
	isOwnNode := func(member string) bool {
		return strings.HasPrefix(member, e.Name+"-cp-") || slices.Contains(e.ControlPlane.Names, member)
	}
	if members := d.facts.Members; len(members) > 0 && !slices.ContainsFunc(members, isOwnNode) {
		return outcome.Refuse("the snapshot "+d.ID+" does not belong to "+e.Name,
			"its cluster had the nodes "+strings.Join(members, ", "),
			"choose another snapshot, or the environment that it belongs to")
	}

	keys, err := backup.KeysOf(c.Session)
	if err != nil {
		return err
	}
	origin, err := c.CheckKeys(d, keys)
	if err != nil {
		return err
	}

	if e.Talos.Unknown() {
		c.Notice("new nodes get Talos " + e.Talos.Version + ", which this bastide does not know; " +
			"if the cluster has not run it yet, first write the version that it ran into the file")
	}
	if err := checkPlugIn(e, d); err != nil {
		return err
	}

	if err := writeMark(d, keys, token); err != nil {
		return fmt.Errorf("preparing the snapshot %s: %w", d.ID, err)
	}

	d.stale = findStaleRights(e, d, keys)
	if err := d.stale.remove(e, d.file, keys); err != nil {
		return fmt.Errorf("taking old rights out of the snapshot %s: %w", d.ID, err)
	}
	if err := cancelDeletions(d, keys); err != nil {
		return fmt.Errorf("retaining the volumes of deleted claims in the snapshot %s: %w", d.ID, err)
	}

	if d.old, err = readOldEstate(e, d, keys); err != nil {
		return fmt.Errorf("reading the snapshot %s: %w", d.ID, err)
	}
	if d.fences, err = describeFences(d.file, keys, d.point.Volumes); err != nil {
		return fmt.Errorf("reading the snapshot %s: %w", d.ID, err)
	}

	pause := len(d.point.Volumes)+len(d.point.Databases)+len(d.old.pinned) > 0
	if d.git, err = syncpause.InSnapshot(d.file, keys, pause); err != nil {
		return fmt.Errorf("pausing Argo CD in the snapshot %s: %w", d.ID, err)
	}

	d.recovery = talos.Recovery{Snapshot: d.ID, Token: token, Etcd: origin.Etcd, Encrypted: origin.Encrypted,
		Database: func() io.Reader { return io.NewSectionReader(d.file, 0, 1<<62) }}
	c.Notice(fmt.Sprintf("the snapshot %s is good: %s, revision %d", d.ID, words.MB(d.facts.Size), d.Revision))
	return nil
}

// checkPlugIn refuses to restore a cluster that ran flannel with a file that means Cilium. No node may be left whose
// configuration would show that conflict.
func checkPlugIn(e *estate.Estate, d *Data) error {
	if !e.Addons.Cilium.On() {
		return nil
	}

	daemonSets, err := snapshot.DaemonSets(d.file)
	if err != nil {
		return fmt.Errorf("reading the snapshot %s: %w", d.ID, err)
	}
	if daemonSets["kube-system/kube-flannel"] && !daemonSets["kube-system/cilium"] {
		return outcome.Refuse("the cluster in the snapshot "+d.ID+" runs flannel, and the file says Cilium",
			"a cluster cannot change its network plug-in", "write "+config.FlannelFields)
	}
	return nil
}

// writeMark records in an etcd snapshot which restore starts etcd with it.
func writeMark(d *Data, keys snapshot.Keys, token string) error {
	now := time.Now()
	mark := map[string]string{talos.MarkSnapshot: d.ID, "taken": d.Time.UTC().Format(time.RFC3339),
		talos.MarkToken: token, talos.MarkRestored: now.UTC().Format(time.RFC3339)}
	if earlier := earlierRestore(d, keys); earlier.Point != "" && d.point.ID == "" {
		mark[talos.MarkEarlierPoint] = earlier.String()
	}

	return keys.Mark(d.file, talos.MarkNamespace, talos.MarkName, mark, now)
}

// cancelDeletions finds the pending deletions in a marked etcd snapshot, and keeps them from reaching a volume.
func cancelDeletions(d *Data, keys snapshot.Keys) (err error) {
	if d.deletions, err = findPendingDeletions(d.file, keys); err != nil {
		return err
	}
	return d.deletions.cancel(d.file, keys)
}

// earlierRestore reads from the mark in an etcd snapshot which restore point its volumes come from. It ignores errors,
// because only advice depends on the result.
func earlierRestore(d *Data, keys snapshot.Keys) (none loss.LastRestore) {
	const key = "configmaps/" + talos.MarkNamespace + "/" + talos.MarkName
	objects, _ := typedObjects(d.file, keys, func(other string) bool { return other == key })
	if mark, exists := objects[key].(*core.ConfigMap); exists {
		return loss.RestoreInMark(mark.Data)
	}
	return none
}

// CheckKeys refuses an etcd snapshot whose Secrets the cluster could not decrypt, and returns its origin.
func (c Snapshots) CheckKeys(d *Data, keys snapshot.Keys) (origin snapshot.Origin, err error) {
	origin, err = snapshot.OriginOf(d.file, keys)
	if err != nil {
		return origin, fmt.Errorf("reading the snapshot %s: %w", d.ID, err)
	}

	switch {
	case origin.Foreign:
		return origin, outcome.Refuse("the snapshot "+d.ID+" does not belong to this cluster",
			"the key in "+c.Vault().Path+" decrypts none of its Secrets, so it belongs to another cluster with the same name",
			"choose another snapshot, or restore this one into a new estate with the secrets.age of its own cluster; "+
				"nothing was changed")
	case !origin.Own:
		d.note = "It contains no Secret that shows whether it belongs to this cluster"
	case len(origin.Locked) > 0:
		d.note = "The cluster's key cannot decrypt these Secrets in it: " + strings.Join(origin.Locked, ", ")
	}
	return origin, nil
}
