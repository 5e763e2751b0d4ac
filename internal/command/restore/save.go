package restore

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/shell"
	"bastide/internal/secrets"
	"bastide/internal/store"
	"bastide/internal/talos/diagnosis"
)

// members is the etcd data on the control plane nodes.
type members struct {
	newest *Data // nil if none has any
	good   *Data // the newest that etcd does not call corrupt; nil if there is none
}

// add keeps a member's data if it is the newest so far, or the newest that is not suspected of corruption. It closes
// the data that it does not keep.
func (m *members) add(d *Data, suspect bool) {
	before := *m
	if m.newest == nil || d.NewerThan(m.newest.Data) {
		m.newest = d
	}
	newerThanGood := m.good == nil || d.NewerThan(m.good.Data)
	if !suspect && newerThanGood {
		m.good = d
	}

	for _, other := range []*Data{before.newest, before.good, d} {
		if other != m.newest && other != m.good {
			other.Close()
		}
	}
}

// close closes the data, except the one that the caller still uses.
func (m *members) close(inUse *Data) {
	for _, d := range []*Data{m.newest, m.good} {
		if d != inUse {
			d.Close()
		}
	}
}

// readMembers reads every node that might have etcd data. While etcd works, one is enough. The caller has to close the
// result, even after an error.
func (r *restore) readMembers(ctx context.Context, v *operation.Survey) (m members, err error) {
	nodes := slices.DeleteFunc(slices.Clone(v.Etcd.Nodes), func(n diagnosis.Node) bool {
		outsideQuorum := v.Etcd.Works() && n.Condition != diagnosis.Voting
		return !slices.Contains(holders, n.Condition) || outsideQuorum
	})
	if i := slices.IndexFunc(nodes, func(n diagnosis.Node) bool { return n.Leader }); i > 0 {
		nodes[0], nodes[i] = nodes[i], nodes[0]
	}

	var unread, why []string
	for _, n := range nodes {
		d, err := r.target.ReadMember(ctx, v, n.Name)
		if err != nil {
			unread = append(unread, n.Name)
			why = append(why, n.Name+": "+err.Error())
		}
		if d == nil {
			continue
		}
		if v.Etcd.Works() {
			return members{d, d}, nil
		}

		// The alarm is in the data of all members. Only a member that answers says whose data it is about.
		unattributedAlarm := d.corrupt && len(v.Etcd.Corrupt()) == 0
		suspect := n.Corrupt || unattributedAlarm
		m.add(d, suspect)
	}
	if len(unread) == 0 {
		return m, nil
	}

	failure := "the etcd data could not be read: " + strings.Join(why, "; ")
	return m, r.failUnlessWaived(ctx, failure, r.adviceForUnread(v.Etcd, unread))
}

// loseUnsavedData is the advice for data that could not be read or saved.
var loseUnsavedData = advice.Say("run the command again; to lose that data, add --no-last-snapshot")

// adviceForUnread says how to continue if the data of some nodes cannot be read.
func (r *restore) adviceForUnread(etcd diagnosis.State, unread []string) advice.Advice {
	const prefix = "run the command again; to continue without that data and keep its disks, "
	lost := slices.Concat(r.Lost, unread)
	switch {
	case etcd.Works():
		return loseUnsavedData
	case r.Named():
		return advice.Say(prefix + "add" + shell.ListFlag("--lost", lost))
	}
	return advice.Sayf(prefix+"run `%s`", advice.Bastide("restore", advice.Env).WithList("--lost", lost))
}

// failUnlessWaived returns an error that ends the restore. If the user accepts the loss of the current data, it only
// warns.
func (r *restore) failUnlessWaived(ctx context.Context, why string, do advice.Advice) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	if !r.Unsaved {
		return outcome.Fail(outcome.NothingDeleted, why, do)
	}

	r.User.Notice(why)
	return nil
}

// betterMember returns the data of a member if a rescue should use it instead of the etcd snapshot, and otherwise nil.
// Without a snapshot, it also accepts corrupt data.
func (r *restore) betterMember(m members) *Data {
	switch {
	case !r.rescues():
		return nil
	case r.source == nil:
		return cmp.Or(m.good, m.newest)
	case m.good == nil:
		return nil
	case m.good.NewerThan(r.source.Data), r.source.corrupt && !r.source.NewerThan(m.good.Data):
		return m.good
	}
	return nil
}

// save stores the newest data of the members as an etcd snapshot. In a rescue, that becomes the source, unless the
// source is as new.
func (r *restore) save(ctx context.Context, v *operation.Survey) error {
	m, err := r.readMembers(ctx, v)
	// Even after an error, the data of some members might be open.
	defer func() { m.close(r.source) }()
	if err != nil {
		return err
	}

	next := r.betterMember(m)
	kept := cmp.Or(next, r.source)
	if kept == nil {
		return r.noData()
	}

	if d := m.newest; d != nil {
		keptByRescue := r.rescues() && d.Cluster == kept.Cluster && d.Revision <= kept.Revision
		if !keptByRescue {
			if err := r.saveSnapshot(ctx, d, store.TakenBeforeRestore); err != nil {
				return err
			}
		}
	}

	if next != nil {
		if err := r.saveSnapshot(ctx, next, store.TakenToRestore); err != nil {
			return err
		}
		r.From = secrets.FromStore
		r.snapshotErr = nil
		err = r.use(next)
	}

	r.etcdSaved = err == nil
	return err
}

// saveSnapshot saves data as an etcd snapshot in the estate's bucket, and gives the data that snapshot's ID.
func (r *restore) saveSnapshot(ctx context.Context, d *Data, by string) error {
	at := time.Now()
	if at.Before(r.newest.Add(time.Second)) {
		// A later run uses the last snapshot in the list, so this one has to sort last even if the clock is wrong.
		at = r.newest.Add(time.Second)
	}

	snap, err := r.target.Save(ctx, d, at, by)
	if err != nil {
		return r.failUnlessWaived(ctx, "the current etcd data could not be saved: "+err.Error(), loseUnsavedData)
	}
	r.User.Notice(fmt.Sprintf("saved the current data of %s as the snapshot %s", d.Name, snap.ID))

	d.ID = snap.ID
	d.Name = snap.ID
	r.newest = snap.Taken
	return nil
}
