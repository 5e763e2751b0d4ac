package restore

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"bastide/internal/operation"
	"bastide/internal/operation/secrets"
	"bastide/internal/outcome"
	"bastide/internal/outcome/advice"
	"bastide/internal/outcome/shell"
	"bastide/internal/store"
	"bastide/internal/talos/diagnosis"
)

// members is the data that the control plane nodes have.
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
	if !suspect && (m.good == nil || d.NewerThan(m.good.Data)) {
		m.good = d
	}
	for _, other := range []*Data{before.newest, before.good, d} {
		if other != m.newest && other != m.good {
			other.close()
		}
	}
}

// close closes the data, except the one that the caller still uses.
func (m *members) close(inUse *Data) {
	for _, d := range []*Data{m.newest, m.good} {
		if d != inUse {
			d.close()
		}
	}
}

// readMembers reads every node that may have data. While etcd works, one is enough.
func (r *restore) readMembers(ctx context.Context, v *operation.Survey) (m members, err error) {
	nodes := slices.DeleteFunc(slices.Clone(v.Etcd.Nodes), func(n diagnosis.Node) bool {
		return !slices.Contains(holders, n.Condition) || (v.Etcd.Works() && n.Condition != diagnosis.Voting)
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
		suspect := n.Corrupt || (d.corrupt && len(v.Etcd.Corrupt()) == 0)
		m.add(d, suspect)
	}
	if len(unread) == 0 {
		return m, nil
	}
	failure := "the etcd data could not be read: " + strings.Join(why, "; ")
	return m, r.unlessUnsaved(ctx, failure, r.adviceForUnread(v.Etcd, unread))
}

// loseUnsavedData is the advice for data that could not be read or saved.
var loseUnsavedData = advice.Say("run the command again; to lose that data, add --no-last-snapshot")

// adviceForUnread says how to go on if the data of some nodes cannot be read.
func (r *restore) adviceForUnread(etcd diagnosis.State, unread []string) advice.Advice {
	const goOn = "run the command again; to continue without that data and keep its disks, "
	lost := slices.Concat(r.Lost, unread)
	switch {
	case etcd.Works():
		return loseUnsavedData
	case r.named():
		return advice.Say(goOn + "add" + shell.ListFlag("--lost", lost))
	}
	return advice.Sayf(goOn+"run `%s`", advice.Bastide("restore", advice.Env).WithList("--lost", lost))
}

// unlessUnsaved ends the restore, unless the user has said that the present data may be lost.
func (r *restore) unlessUnsaved(ctx context.Context, why string, do advice.Advice) error {
	if !r.Unsaved || ctx.Err() != nil {
		return cmp.Or[error](ctx.Err(), outcome.Fail(outcome.NothingDeleted, why, do))
	}
	r.User.Notice(why)
	return nil
}

// better returns the data of a member if a rescue should use it instead of the snapshot, and otherwise nil. Without a
// snapshot it also takes corrupt data.
func (r *restore) better(m members) *Data {
	switch {
	case !r.rescues():
	case r.source == nil:
		return cmp.Or(m.good, m.newest)
	case m.good == nil:
	case m.good.NewerThan(r.source.Data), r.source.corrupt && !r.source.NewerThan(m.good.Data):
		return m.good
	}
	return nil
}

// save gives the newest data a copy. In a rescue that becomes the source, unless the source is as new.
func (r *restore) save(ctx context.Context, v *operation.Survey) error {
	m, err := r.readMembers(ctx, v)
	defer func() { m.close(r.source) }()
	if err != nil {
		return err
	}
	next := r.better(m)
	kept := cmp.Or(next, r.source)
	if kept == nil {
		return r.noData()
	}
	if d := m.newest; d != nil && (!r.rescues() || d.Cluster != kept.Cluster || d.Revision > kept.Revision) {
		if err := r.copy(ctx, d, store.TakenBeforeRestore); err != nil {
			return err
		}
	}
	if next != nil {
		if err := r.copy(ctx, next, store.TakenToRestore); err != nil {
			return err
		}
		r.From, r.unusable = secrets.FromStore, nil
		err = r.use(next)
	}
	r.etcdSaved = err == nil
	return err
}

// copy saves data as a snapshot in the estate's bucket, and gives the data that snapshot's ID.
func (r *restore) copy(ctx context.Context, d *Data, by string) error {
	at := time.Now()
	if at.Before(r.newest.Add(time.Second)) {
		// a later run takes the last one in the list, whatever this machine's clock says
		at = r.newest.Add(time.Second)
	}
	snap, err := r.target.Save(ctx, d, at, by)
	if err != nil {
		return r.unlessUnsaved(ctx, "the current etcd data could not be saved: "+err.Error(), loseUnsavedData)
	}
	r.User.Notice(fmt.Sprintf("saved the current data of %s as the snapshot %s", d.Name, snap.ID))
	r.undo = cmp.Or(r.undo, snap.ID)
	d.ID = snap.ID
	d.Name = snap.ID
	r.newest = snap.Taken
	return nil
}
