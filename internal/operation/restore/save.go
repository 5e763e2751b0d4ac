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
	"bastide/internal/outcome/shell"
	"bastide/internal/store"
	"bastide/internal/talos/diagnosis"
)

// members is the data that the control plane nodes have.
type members struct {
	newest *Data // nil if none has any
	good   *Data // the newest that etcd does not call corrupt; nil if there is none
}

func (m members) close(but *Data) {
	for _, d := range []*Data{m.newest, m.good} {
		if d != but {
			d.close()
		}
	}
}

// readMembers reads every node that may have data. While etcd works, one is enough.
func (r *restore) readMembers(ctx context.Context, v *operation.Survey) (m members, err error) {
	nodes := slices.DeleteFunc(slices.Clone(v.Etcd.Nodes), func(n diagnosis.Node) bool {
		return !slices.Contains(holders, n.Condition) || v.Etcd.Works() && n.Condition != diagnosis.Voting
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
		before := m
		if m.newest == nil || d.NewerThan(m.newest.Data) {
			m.newest = d
		}
		// The alarm is in the data of all members. Only a member that answers says whose data it is about.
		suspect := n.Corrupt || d.corrupt && len(v.Etcd.Corrupt()) == 0
		if !suspect && (m.good == nil || d.NewerThan(m.good.Data)) {
			m.good = d
		}
		for _, other := range []*Data{before.newest, before.good, d} {
			if other != m.newest && other != m.good {
				other.close()
			}
		}
	}
	if len(unread) == 0 {
		return m, nil
	}
	do := "run the command again; to lose that data, add --no-last-snapshot"
	if env := r.Target.Path(); !v.Etcd.Works() {
		do = "run the command again; to go on without that data and keep its disks, run `bastide restore " + env + shell.ListFlag("--lost", slices.Concat(r.Lost, unread)) + "`"
		if r.named() {
			do = "run the command again; to go on without that data and keep its disks, add" + shell.ListFlag("--lost", slices.Concat(r.Lost, unread))
		}
	}
	return m, r.unlessUnsaved(ctx, "the data of etcd could not be read: "+strings.Join(why, "; "), do)
}

// unlessUnsaved ends the restore, unless the user has said that the present data may be lost.
func (r *restore) unlessUnsaved(ctx context.Context, why, do string) error {
	if !r.Unsaved || ctx.Err() != nil {
		return cmp.Or[error](ctx.Err(), outcome.Fail("nothing was deleted", why, do))
	}
	r.User.Notice(why)
	return nil
}

// better is the data of a member with which a rescue goes on; nil if that is the source. Corrupt data is
// better than none.
func (r *restore) better(m members) *Data {
	switch {
	case !r.rescue:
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
	if d := m.newest; d != nil && (!r.rescue || d.Cluster != kept.Cluster || d.Revision > kept.Revision) {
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
	r.saved = err == nil
	return err
}

func (r *restore) copy(ctx context.Context, d *Data, by string) error {
	at := time.Now()
	if at.Before(r.newest.Add(time.Second)) { // a later run takes the last one in the list, whatever this machine's clock says
		at = r.newest.Add(time.Second)
	}
	snap, err := r.target.Save(ctx, d, at, by)
	if err != nil {
		return r.unlessUnsaved(ctx, "the data that etcd has now could not be saved: "+err.Error(), "run the command again; to lose that data, add --no-last-snapshot")
	}
	r.User.Notice(fmt.Sprintf("saved the present data of %s as the snapshot %s", d.Name, snap.ID))
	d.ID = snap.ID
	d.Name = snap.ID
	r.newest = snap.Taken
	return nil
}
