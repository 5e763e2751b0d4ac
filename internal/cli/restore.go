package cli

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"bastide/internal/operation"
	"bastide/internal/outcome"
	"bastide/internal/outcome/shell"
	"bastide/internal/plan"
	"bastide/internal/plan/run"
	"bastide/internal/session"
	"bastide/internal/store"
)

// restore is what the command of that name does besides up.
type restore struct {
	file, id, at string // given with --file, --snapshot and --at
	from         string // the store of snapshots
	typed        string // given with --confirm
	unsaved      bool   // given with --no-last-snapshot

	began  time.Time
	name   string // of the snapshot
	taken  time.Time
	resets int  // how often the control plane nodes had data
	under  bool // an earlier restore has not finished
	open   bool // the present data may still take the place of the snapshot
}

func (a *app) restoreCommand() *cobra.Command {
	var yes, verbose bool
	var o restore
	cmd := env(&cobra.Command{
		Use:   "restore ENV",
		Short: "Restore the cluster from a snapshot of etcd",
		Long: `Restore the cluster from a snapshot of etcd. It works onto the same servers, onto new ones
if they are gone, and if etcd has lost its quorum. restore first reads and checks the whole
snapshot, creates what is missing, and saves the data that etcd still has. Then it resets
the control plane nodes, so you type the estate's name, or give it with --confirm.
You can stop or kill it at any moment: run it again and it continues. Once it has said
that every control plane node has the data, another restore begins from the start.`,
		Annotations: map[string]string{streams: "yes"},
		Example: "  bastide restore envs/staging\n" +
			"  bastide restore envs/staging --at 2026-12-24T12:00\n" +
			"  bastide restore envs/staging --file etcd.db",
		RunE: func(cmd *cobra.Command, args []string) error {
			o.began = time.Now()
			r := &upOperation{app: a, title: "restore", yes: yes, restore: &o}
			return a.with(session.Config{Writes: true, Patience: 3 * time.Minute}, func(ctx context.Context, s *session.Session) error {
				if err := o.choose(ctx, s); err != nil {
					return err
				}
				r.yes = r.yes || o.typed != "" // a run that was killed after the resets asks a smaller question
				return r.run(ctx, s, verbose)
			})(cmd, args)
		},
	})
	cmd.Flags().StringVar(&o.id, "snapshot", "", "ID of a snapshot, as etcd list shows it (default: the newest)")
	cmd.Flags().StringVar(&o.at, "at", "", "restore the newest snapshot of before this time, such as 2026-12-24T12:00 (UTC)")
	cmd.Flags().StringVar(&o.file, "file", "", "restore a file that talosctl etcd snapshot wrote")
	fromFlag(cmd, &o.from)
	cmd.Flags().BoolVar(&o.unsaved, "no-last-snapshot", false, "go on even if the data that etcd still has cannot be saved")
	cmd.Flags().BoolVarP(&yes, "yes", "y", false, "do not ask, unless data of etcd would be deleted")
	cmd.Flags().StringVar(&o.typed, "confirm", "", "the estate's name, instead of typing it")
	cmd.Flags().BoolVar(&verbose, "verbose", false, "also list the checks that passed")
	return cmd
}

// choose finds the snapshot and checks it.
func (o *restore) choose(ctx context.Context, s *session.Session) (err error) {
	if named := slices.DeleteFunc([]string{o.id, o.at, o.file}, func(text string) bool { return text == "" }); len(named) > 1 {
		return outcome.Refuse("nothing was restored", "--snapshot, --at and --file each name a snapshot", "choose one of them")
	}
	if o.typed != "" && o.typed != s.Estate.Name {
		return outcome.Refuse("nothing was done", fmt.Sprintf("--confirm says %s, the estate is %s", o.typed, s.Estate.Name),
			"check that you named the right environment")
	}
	if err := s.EnsureBundle(ctx); err != nil {
		return err
	}
	if o.file != "" {
		o.name = o.file
		o.taken, err = s.StartWithFile(o.file)
		return err
	}
	if err := s.ReadSnapshotsFrom(o.from); err != nil {
		return err
	}
	snap, err := o.find(ctx, s)
	if err != nil {
		return err
	}
	return o.use(ctx, s, snap)
}

func (o *restore) use(ctx context.Context, s *session.Session, snap store.Snapshot) error {
	o.name, o.taken = snap.ID, snap.Taken
	return s.StartWith(ctx, snap)
}

func (o *restore) find(ctx context.Context, s *session.Session) (store.Snapshot, error) {
	before, err := moment(o.at)
	switch {
	case err != nil:
		return store.Snapshot{}, err
	case o.id != "":
		return s.FindSnapshot(ctx, o.id)
	}
	all, err := s.Snapshots(ctx)
	if err != nil {
		return store.Snapshot{}, err
	}
	o.under = len(all) > 0 && all[len(all)-1].By == store.TakenBeforeRestore // one that finishes takes another
	if snap, ok := store.Choose(all, before); ok {
		return snap, nil
	}
	return store.Snapshot{}, outcome.Refuse("there is no snapshot to restore", "the bucket of "+s.Estate.Name+" has none that fits",
		"`bastide etcd list "+s.Path()+"` shows all; --file restores a file")
}

// moment reads a time. Without a zone it is in UTC, as in the IDs of snapshots.
func moment(text string) (time.Time, error) {
	for _, form := range []string{time.RFC3339, "2006-01-02T15:04:05", "2006-01-02T15:04", time.DateTime, "2006-01-02 15:04", time.DateOnly} {
		if at, err := time.Parse(form, text); err == nil {
			return at, nil
		}
	}
	if text == "" {
		return time.Time{}, nil
	}
	return time.Time{}, outcome.Refuse("nothing was restored", "--at does not understand "+text, "write a time such as 2026-12-24T12:00")
}

// auto says that the user named no snapshot.
func (o *restore) auto() bool { return o.file == "" && o.id == "" && o.at == "" }

// rescues says whether the present data is wanted. If etcd has lost its quorum, a member may have newer data than
// any snapshot. But if an earlier restore was interrupted, that is what the user wants to leave behind.
func (o *restore) rescues(quorum bool) bool { return !quorum && o.auto() && !o.under }

// first is what comes before the steps of up, if anything does: machines whose disks may have data of etcd,
// then the resets. After them, the estate is like a new one.
func (o *restore) first(ctx context.Context, r *upOperation, v *session.Survey, p plan.Plan, show func()) (_ operation.Proposal, ok bool, err error) {
	s := r.session
	if have := v.Present(s.Estate.Name); o.auto() && have != "" && have != o.name { // an earlier run restored it, and did not finish
		snap, err := s.FindSnapshot(ctx, have)
		if err == nil {
			err = o.use(ctx, s, snap)
		}
		if err != nil {
			return operation.Proposal{}, false, err
		}
		again, err := r.propose(ctx)
		return again, true, err
	}
	if err := v.Cluster.Restorable(); err != nil {
		return operation.Proposal{}, false, err
	}
	o.open = o.resets == 0 && v.Inventory.HasServers() && v.Present(s.Estate.Name) == "" && o.rescues(v.HasQuorum(ctx))
	if !p.Machines().Empty() {
		return r.machinesFirst(v, p, show), true, nil
	}
	resets := p.Resets()
	if resets.Empty() {
		return operation.Proposal{}, false, nil
	}
	return operation.Proposal{
		Title: "reset the control plane nodes of " + p.Estate, Plan: resets, More: true, Flags: o.flags(),
		Show: func() {
			if show(); o.open {
				r.ui.Notice("etcd has no quorum: restore goes on with the data that a member still has, and uses the snapshot only if none can send it")
			}
		},
		Check: func(ctx context.Context) error { return s.ReadyToReset(ctx, v, p) },
		Ask:   func(ctx context.Context) error { return o.ask(ctx, r, v) },
		Carry: func(ctx context.Context, report func(run.Event)) error {
			if o.resets++; o.resets > 3 {
				return outcome.Fail("the control plane nodes have data of etcd again and again", "",
					"look at them with bastide status "+r.session.Path()+", then run the command again")
			}
			o.typed, r.yes = s.Estate.Name, true
			if err := o.save(ctx, r, v); err != nil {
				return err
			}
			return s.Begin(ctx, v, resets, report)
		},
	}, true, nil
}

// ask names what is lost.
func (o *restore) ask(ctx context.Context, r *upOperation, v *session.Survey) error {
	name := r.session.Estate.Name
	if o.typed == name {
		return nil
	}
	since := o.taken.Local().Format(time.DateTime)
	lost := "This replaces the cluster's data. Everything written since " + since + " is gone from it; a last snapshot keeps that"
	if o.rescues(v.HasQuorum(ctx)) {
		lost = "etcd has lost its quorum. This goes on with the data that a member still has; if none can send it, everything written since " + since + " is lost"
	}
	return r.questions().Typed(ctx, lost, name)
}

// save keeps what the resets delete.
func (o *restore) save(ctx context.Context, r *upOperation, v *session.Survey) error {
	last, quorum, err := r.session.SaveLast(ctx, v)
	switch {
	case err == nil && o.rescues(quorum):
		if err := o.use(ctx, r.session, last); err != nil {
			return err
		}
		o.open, o.from = false, session.FromStore
		r.resume = r.session.Command() + o.flags()
		return nil
	case err == nil:
		return nil
	case quorum && !o.unsaved:
		return outcome.Fail("nothing was deleted", "the data that etcd has now could not be saved: "+err.Error(),
			"run the command again; to lose that data, add --no-last-snapshot").Because(err)
	}
	r.ui.Notice("the data that etcd still has could not be saved: " + err.Error())
	return nil
}

// flags are those that a later run needs to continue.
func (o *restore) flags() string {
	if o == nil { // the command is up
		return ""
	}
	flags := ""
	switch {
	case o.file != "":
		flags = " --file " + shell.Word(o.file)
	case !o.open: // a named snapshot would win over newer data
		flags = " --snapshot " + shell.Word(o.name)
	}
	if o.from == session.FromReplica {
		flags += " --from " + shell.Word(o.from)
	}
	if o.typed != "" {
		flags += " --confirm " + shell.Word(o.typed)
	}
	return flags
}

// restoredData is the JSON output.
type restoredData struct {
	Snapshot string    `json:"snapshot"`
	Taken    time.Time `json:"taken"`
	AgeMS    int64     `json:"ageMs"`  // of the data when the restore began
	TookMS   int64     `json:"tookMs"` // from the command's start to the proof
}

// prove ends a restore.
func (o *restore) prove(ctx context.Context, r *upOperation) error {
	if err := r.session.ProveRestore(ctx, r.survey); err != nil {
		return err
	}
	r.resume = "bastide up " + r.session.Path() // another restore would begin again, and delete what was written since
	if _, err := r.session.TakeSnapshot(ctx); err != nil {
		r.ui.Notice("the cluster is restored, but has no new snapshot yet: " + err.Error())
	}
	age, took := max(0, o.began.Sub(o.taken)), time.Since(o.began)
	r.ui.Result("restored", fmt.Sprintf("every control plane node has the data of the snapshot %s, which was %s old; the restore took %s", o.name,
		age.Round(time.Second), took.Round(time.Second)), restoredData{o.name, o.taken, age.Milliseconds(), took.Milliseconds()})
	return nil
}
